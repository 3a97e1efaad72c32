/**
 * Asks apt whether it accepts its sources and settings.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import type { ProbeContext } from "../../check_type.ts";
import { nonBlankLines, runScript } from "../../probes/programs.ts";
import { TOOL_ENVIRONMENT } from "../../writer/tools.ts";
import type { ReviewFinding, ToolReview } from "./review.ts";

/** The exit code of apt for any error. */
const APT_ERROR = 100;

/**
 * Without the package index, dpkg's database and the cache, apt reads only its configuration. So it is quick, writes
 * nothing, and is not disturbed by another apt.
 */
const POLICY_SCRIPT = `
  ${TOOL_ENVIRONMENT}
  command -v apt-cache >/dev/null || exit 0
  apt-cache -o Dir::State::lists=/nonexistent -o Dir::State::status=/dev/null \\
    -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= policy >/dev/null
`;

/** The review of one run by apt. One fault stops all of apt, so it concerns every write. */
export class AptReview implements ToolReview {
  readonly awaitsActions = false;
  #hasAccepted: boolean | undefined;

  async before(_paths: readonly string[], context: ProbeContext): Promise<void> {
    this.#hasAccepted ??= await findRejection(context) === undefined;
  }

  async after(_checks: unknown, context: ProbeContext): Promise<ReviewFinding[]> {
    const text = await findRejection(context);
    if (text === undefined) return [];
    const output = { source: "apt-cache", text };
    const problem = this.#hasAccepted
      ? "apt rejects its new configuration"
      : "apt rejects its configuration, as before the change; see apt-cache policy";
    return [{ problem, output, isWarning: !this.#hasAccepted, concerns: () => true }];
  }
}

/** Resolves with apt's errors; with `undefined` if it accepts its configuration. Rejects with `HostError`. */
async function findRejection(context: ProbeContext): Promise<string | undefined> {
  const { code, stderr } = await runScript(POLICY_SCRIPT, [], context);
  if (code === 0) return undefined;
  if (/^E: (?:Could not get lock|Unable to lock)/m.test(stderr)) {
    throw new HostError("it is locked");
  }
  if (code !== APT_ERROR) throw new HostError(`apt-cache exited with ${code}`);
  return nonBlankLines(stderr).filter((line) => !/^[WN]: /.test(line)).join("\n");
}
