/**
 * What gossipcheck and the real Goss find for the same resources of Goss.
 * @module
 */
import { join } from "@std/path";
import type { Check } from "../../../lib/model/check.ts";
import { loadChecks, type LoadOptions } from "../../../lib/checks/language/files/load.ts";
import type { FileAccess } from "../../../lib/checks/language/files/paths.ts";
import { Runner } from "../../../lib/checks/runner/runner.ts";
import { DenoHost } from "../../../lib/base/deno/host/host.ts";
import { DenoClock, DenoTimers } from "../../../lib/base/deno/runtime.ts";
import { CheckFileError, type Problem } from "../../../lib/base/errors.ts";
import { loadGossFile } from "../../../lib/checks/language/goss/load.ts";
import type { TemplateData } from "../../../lib/base/go_templates/template.ts";
import type { GossResource } from "./goss_resources.ts";
import { askGoss, type GossResult } from "./real_goss.ts";
import { inTemporaryFolder } from "../../support/temporary_folder.ts";

/** What one side found. */
export interface Verdict {
  /** `refused`: the file was not loaded, or the resource cannot be checked. */
  readonly status: "pass" | "fail" | "error" | "refused";
  readonly reason: string;
}

/** Loads a Goss file; returns its checks, or the errors in it. */
export async function loadGoss(
  path: string,
  { access, data }: { readonly access: FileAccess; readonly data: TemplateData },
): Promise<readonly Check[] | { readonly problems: readonly Problem[] }> {
  const goss: LoadOptions["goss"] = {
    recognizes: () => true,
    load: (file) => loadGossFile(file, { access, directory: Deno.cwd(), ...data }),
  };
  try {
    return await loadChecks({ paths: [path], format: "goss", goss }, access);
  } catch (error) {
    if (error instanceof CheckFileError) return error;
    throw error;
  }
}

/** Judges each resource on this machine by gossipcheck. */
export async function judgeHere(resources: readonly GossResource[]): Promise<readonly Verdict[]> {
  const verdicts: Verdict[] = [];
  const checks: Check[] = [];
  for (const [index, { type, key, attributes }] of resources.entries()) {
    const content = new TextEncoder().encode(JSON.stringify({ [type]: { [key]: attributes } }));
    const access = {
      read: () => Promise.resolve(content),
      list: () => Promise.resolve(undefined),
    };
    const loaded = await loadGoss("-", { access, data: { vars: {}, env: {} } });
    if ("problems" in loaded) {
      const reason = loaded.problems.map(({ message }) => message).join("; ");
      verdicts[index] = { status: "refused", reason };
    } else if (loaded[0]?.type === "invalid") {
      verdicts[index] = { status: "refused", reason: String(loaded[0].fields.reason) };
    } else checks.push(...loaded.map((check) => ({ ...check, name: String(index) })));
  }
  const runner = new Runner({
    host: new DenoHost({ environment: {} }),
    clock: new DenoClock(),
    timers: new DenoTimers(),
    maxParallel: 16,
  });
  const results = [...await runner.run({ checks: checks.filter(hasTime), mode: "probe" })];
  for (const check of checks.filter((each) => !hasTime(each))) {
    results.push(...await runner.run({ checks: [check], mode: "probe" }));
  }
  for (const { check, outcome } of results) {
    const reason = "reason" in outcome ? outcome.reason : "";
    // A resource with `skip` is a success.
    const status = outcome.status === "skipped" ? "pass" : outcome.status as Verdict["status"];
    verdicts[Number(check)] = { status, reason };
  }
  return verdicts;
}

/** Whether a check may run among hundreds: on a busy machine they can take a second of its time. */
function hasTime({ timeoutMs = Infinity }: Check): boolean {
  return timeoutMs > 1_000;
}

/** Judges each resource on this machine by the real Goss. */
export async function judgeByGoss(resources: readonly GossResource[]): Promise<readonly Verdict[]> {
  const found = resources.map((): GossResult[] => []);
  await inTemporaryFolder(async (folder) => {
    const files = filesOf(resources);
    const specs = files.map((_, index) => join(folder, `${index}.yaml`));
    for (const [index, spec] of specs.entries()) {
      await Deno.writeTextFile(spec, JSON.stringify(files[index]?.sections));
    }
    for (
      const [at, { report, error }]
        of (await askGoss(specs.map((spec) => ({ spec, validate: true })))).entries()
    ) {
      if (report === undefined) throw new Error(`Goss refuses the file: ${error}`);
      for (const result of report.results) found[files[at]!.indexOf(result)]!.push(result);
    }
  });
  return found.map((results) => {
    const failed = results.filter(({ successful }) => !successful);
    const reason = failed.map((each) => each["summary-line"]).join("; ");
    if (failed.length === 0) return { status: "pass", reason };
    return { status: failed.some(({ err }) => err !== null) ? "error" : "fail", reason };
  });
}

interface SplitFile {
  readonly sections: Record<string, Record<string, unknown>>;
  /** The index of the resource that a result is about. */
  indexOf(result: GossResult): number;
}

/** As few files as possible: a key can be in a file once. */
function filesOf(resources: readonly GossResource[]): readonly SplitFile[] {
  const files: (SplitFile & { readonly places: Map<string, number> })[] = [];
  for (const [index, { type, key, attributes }] of resources.entries()) {
    const place = `${type.replace("-", "")} ${key}`;
    let file = files.find(({ places }) => !places.has(place));
    if (file === undefined) {
      const places = new Map<string, number>();
      const indexOf = (result: GossResult) => {
        // "KEY: PATH" if the resource has a path of its own.
        const id = `${result["resource-type"].toLowerCase()} ${result["resource-id"]}`;
        const found = places.get(id) ??
          [...places].find(([each]) => id.startsWith(`${each}: `))?.[1];
        if (found === undefined) throw new Error(`Goss reports the unknown resource ${id}`);
        return found;
      };
      file = { sections: {}, places, indexOf };
      files.push(file);
    }
    file.places.set(place, index);
    file.sections[type] ??= {};
    file.sections[type][key] = attributes;
  }
  return files;
}
