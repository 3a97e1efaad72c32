/**
 * Identifies the files of a Compose project, so that Compose need not resolve the same ones again.
 * @module
 */
import { createHash } from "node:crypto";
import { ignoreHostError } from "../../../base/errors.ts";
import type { ProbeContext } from "../../probe_context.ts";
import { identifyClient } from "../docker/client.ts";
import { readText } from "../text/read_text.ts";
import { listVariableFiles, type ProjectSpec } from "./spec.ts";

const FILE_MAX_BYTES = 1024 * 1024;

/**
 * The words that make Compose read a further file, wherever they stand, and the escapes and encodings of YAML that
 * could hide one.
 */
const MAY_REFER = /include|extends|env_file|label_file|\\[xu\r\n]|\0/i;

/** The files that a check names, as they are now. */
export interface ProjectInputs {
  /** Covers their contents and statuses, and Docker's client. */
  readonly digest: string;
  /** Whether Compose was found, and reads no other file. */
  readonly isComplete: boolean;
}

/** Reads the files, of which `draft` may replace one. Resolves with `undefined` if one cannot be read. */
export async function readInputs(
  spec: ProjectSpec,
  draft: string | undefined,
  context: ProbeContext,
): Promise<ProjectInputs | undefined> {
  const read = async (path: string) => ({
    status: await context.host.fileStatus(path, context),
    text: await readText(path, { maxBytes: FILE_MAX_BYTES, context }),
  });
  const paths = [...spec.paths, ...listVariableFiles(spec)];
  const [files, client] = await Promise.all([
    ignoreHostError(Promise.all(paths.map(read))),
    identifyClient(context),
  ]);
  return files && {
    digest: createHash("sha256").update(JSON.stringify([files, client])).digest("hex"),
    isComplete: client !== undefined &&
      ![draft, ...files.map(({ text }) => text)].some((it) => MAY_REFER.test(it ?? "")),
  };
}
