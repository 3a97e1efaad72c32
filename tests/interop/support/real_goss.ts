/**
 * Asks the real Goss (`tests/interop/go/goss`): one process answers all requests of a call.
 * @module
 */
import { buildGoTool } from "../../support/go_tools.ts";
import { mustRun } from "../../support/process.ts";

/** What Goss shall do. */
export type GossRequest =
  & {
    /** Variables as YAML. */
    readonly vars?: string;
    /** Environment variables, also for the following requests. */
    readonly env?: Readonly<Record<string, string>>;
  }
  & ({ readonly template: string } | { readonly functions: true } | {
    readonly xpath: string;
    readonly xml: string;
  } | {
    /** Path of a Goss file, which is loaded. */
    readonly spec: string;
    /** Whether its resources are looked at. */
    readonly validate?: boolean;
  });

/** One assertion in the output format `json` of Goss. */
export interface GossResult {
  /** Such as `File`. */
  readonly "resource-type": string;
  readonly "resource-id": string;
  readonly property: string;
  readonly successful: boolean;
  readonly skipped: boolean;
  readonly err: unknown;
  readonly "summary-line": string;
}

/** What Goss made of a request. */
export interface GossAnswer {
  /** The rendered template, the value of an XPath expression, or the names of Sprig's functions. */
  readonly text?: string;
  readonly report?: { readonly results: readonly GossResult[] };
  readonly error?: string;
}

/** Answers requests, in their order. */
export async function askGoss(requests: readonly GossRequest[]): Promise<readonly GossAnswer[]> {
  const line = { program: await buildGoTool("goss"), args: [] };
  return JSON.parse(await mustRun(line, { input: JSON.stringify(requests) }));
}
