/**
 * Asks apt whether it accepts its sources and settings.
 *
 * The verdict is that of `apt-cache policy`, as a user would run it. If apt fails, two narrower questions find out
 * whether the change is at fault: apt may have failed before for another reason, or it may only lack an index.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import type { ProbeContext } from "../../check_type.ts";
import { APT } from "../../packages/apt.ts";
import { runQuery } from "../../packages/manager.ts";
import { nonBlankLines } from "../../probes/programs.ts";
import { TOOL_ENVIRONMENT } from "../../writer/tools.ts";
import type { ReviewFinding, ToolReview } from "./review.ts";

/** The exit code of apt for any error. */
const APT_ERROR = 100;

const POLICY_SCRIPT = `
  ${TOOL_ENVIRONMENT}
  command -v apt-cache >/dev/null || exit 0
  apt-cache "$@" policy >/dev/null
`;

/** apt knows a release only from the package index. */
const WITHOUT_RELEASE = ["-o", "APT::Default-Release="];

/** With these options, apt reads only its sources, settings and preferences. */
const WITHOUT_STATE = [
  ...WITHOUT_RELEASE,
  ...["-o", "Dir::State::lists=/nonexistent", "-o", "Dir::State::status=/dev/null"],
  ...["-o", "Dir::Cache::pkgcache=", "-o", "Dir::Cache::srcpkgcache="],
];

/** Why apt fails. */
interface AptFault {
  /**
   * `files`: it cannot read its configuration. `refresh`: its default release may be in a source that has no index
   * yet. `state`: anything else, such as a release that no source has, or a damaged index.
   */
  readonly kind: "files" | "refresh" | "state";
  readonly text: string;
}

/** The review of one run by apt. One fault stops all of apt, so it concerns every write. */
export class AptReview implements ToolReview {
  readonly awaitsActions = false;
  #before: AptFault["kind"] | "none" | undefined;

  async before(_paths: readonly string[], context: ProbeContext): Promise<void> {
    this.#before ??= (await findFault(context))?.kind ?? "none";
  }

  async after(_checks: unknown, context: ProbeContext): Promise<ReviewFinding[]> {
    const fault = await findFault(context);
    if (fault === undefined) return [];
    const finding = { output: { source: "apt-cache", text: fault.text }, concerns: () => true };
    if (fault.kind === "refresh") {
      const problem = "apt does not find its default release, and a source has no package index; " +
        "run apt-get update";
      return [{ ...finding, problem, isWarning: true }];
    }
    const isOld = this.#before === fault.kind || this.#before === "files";
    const problem = isOld
      ? "apt rejects its configuration, as before the change; see apt-cache policy"
      : "apt rejects its new configuration";
    return [{ ...finding, problem, isWarning: isOld }];
  }
}

/** Resolves with `undefined` if apt works. Rejects with `HostError`. */
async function findFault(context: ProbeContext): Promise<AptFault | undefined> {
  const text = await findErrors([], context);
  if (text === undefined) return undefined;
  const ofFiles = await findErrors(WITHOUT_STATE, context);
  if (ofFiles !== undefined) return { kind: "files", text: ofFiles };
  const awaitsRefresh = await findErrors(WITHOUT_RELEASE, context) === undefined &&
    (await APT.repositories(context)).some(({ ageMs }) => ageMs === undefined);
  return { kind: awaitsRefresh ? "refresh" : "state", text };
}

/** Resolves with apt's errors; with `undefined` if it has none. Rejects with `HostError`. */
async function findErrors(
  options: readonly string[],
  context: ProbeContext,
): Promise<string | undefined> {
  const { code, stderr } = await runQuery(POLICY_SCRIPT, options, context);
  if (code === 0) return undefined;
  if (/^E: (?:Could not get lock|Unable to lock)/m.test(stderr)) {
    throw new HostError("it is locked");
  }
  if (code !== APT_ERROR) throw new HostError(`apt-cache exited with ${code}`);
  return nonBlankLines(stderr).filter((line) => !/^[WN]: /.test(line)).join("\n");
}
