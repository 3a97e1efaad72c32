/**
 * Answers the scripts of `scripts.ts`, which call `gcheck __complete SHELL LINE [BREAKS]` at each Tab. The
 * first line of the answer is `words`, `files` or `directories`. Each further line is a word in the form
 * that the shell needs.
 *
 * Invariants:
 * - Completion sends only read-only requests, and waits at most two seconds for the daemon.
 * - If the daemon cannot be asked, there are no candidates and no error message.
 * - Nothing on the command line or in the answer is evaluated by the shell, and names with control
 *   characters are dropped.
 * @module
 */
import { GossipcheckError } from "../../base/errors.ts";
import { printable } from "../../base/printable.ts";
import { CONFIG_MACHINE } from "../../base/deno/startup/config_machine.ts";
import { readEnvironment } from "../../base/deno/startup/own_process.ts";
import { parseClientArguments } from "../client_settings.ts";
import { contextOf } from "../run_client.ts";
import { clusterNames } from "../access/clusters.ts";
import { candidatesOf, type DynamicNames } from "./candidates.ts";
import { type Candidate, fetchNames } from "./cluster_names.ts";
import { type PartialLine, quoteForBash, splitLine } from "./shell_line.ts";
import { Interrupted } from "../commands/interrupted.ts";

/** The longest time that a Tab waits for the daemon. */
const PATIENCE = "2s";
const ABOUT_MAX_LENGTH = 80;

/** The answer for a command line up to the cursor. */
export async function complete([shell, text = "", breaks]: readonly string[]): Promise<string> {
  const line = splitLine(text, breaks);
  const found = await candidatesOf(line.words, findNames);
  if (typeof found === "string") return `${found}\n`;
  const visible = found.filter(({ word }) => printable(word) === word);
  return ["words", ...visible.map((candidate) => lineOf(candidate, shell, line)), ""].join("\n");
}

function lineOf(
  { word, about = "" }: Candidate,
  shell: string | undefined,
  line: PartialLine,
): string {
  if (shell === "bash") return quoteForBash(word.slice(line.keptLength), line.quote);
  const cut = about.length > ABOUT_MAX_LENGTH ? `${about.slice(0, ABOUT_MAX_LENGTH - 1)}…` : about;
  const [name, separator] = shell === "zsh" ? [word.replace(/[:\\]/g, "\\$&"), ":"] : [word, "\t"];
  return about === "" ? name : name + separator + printable(cut);
}

/** Finds no names if the daemon cannot be asked: an error would garble the line. */
async function findNames(kind: DynamicNames, connection: readonly string[]): Promise<Candidate[]> {
  const { HOME = "~" } = readEnvironment();
  const flags = connection.map((flag) => flag.replace(/=~(?=\/)/, () => `=${HOME}`));
  try {
    if (kind === "clusters") return clusterNames(CONFIG_MACHINE).map((word) => ({ word }));
    const settings = parseClientArguments([...flags, `-timeout=${PATIENCE}`, "list-members"]);
    if ("help" in settings) return [];
    return await fetchNames(await contextOf(settings, { mayAsk: false }), kind);
  } catch (error) {
    if (error instanceof GossipcheckError || error instanceof Interrupted) return [];
    throw error;
  }
}
