/**
 * Finds the examples of a page of the manual: files, single fields, names in braces and command lines.
 * @module
 */
import { stepsOf } from "./hosts/document.ts";

/** A block in YAML, TOML or JSON. */
export interface ExampleFile {
  /** The name after its language, or else `example.LANGUAGE`. */
  readonly name: string;
  readonly content: string;
  /** Whether a command that the test of the documents runs names it. */
  readonly isRun: boolean;
}

const BLOCK = /^```(\w+)(?: (\S+))?\n(.*?)^```$/gms;

function listRunCommands(page: string): string[] {
  return stepsOf(page).flatMap((step) => step.type === "command" ? [step.command] : []);
}

/** Lists the blocks of a page that are in YAML, TOML or JSON. */
export function findFiles(page: string): ExampleFile[] {
  const runWords = listRunCommands(page).flatMap((command) => command.split(" "));
  return Array.from(page.matchAll(BLOCK)).filter(([, format]) => /yaml|toml|json/.test(format!))
    .map(([, format, name = `example.${format}`, content = ""]) => ({
      name,
      content,
      isRun: runWords.includes(name),
    }));
}

/** Lists the code spans of the text and of the tables. */
export function findSpans(page: string): string[] {
  const text = page.replaceAll(BLOCK, "").replaceAll(/<!--.*?-->/gs, "");
  return Array.from(
    text.matchAll(/(`+)(.+?)\1(?!`)/gs),
    ([, , span = ""]) => span.replaceAll(/\n */g, " ").replaceAll("\\|", "|").trim(),
  );
}

/** Lists the command lines of the blocks in `sh` and `console` that no test runs, without prompts. */
export function findCommandLines(page: string): string[] {
  const run = listRunCommands(page);
  return Array.from(page.matchAll(BLOCK)).flatMap(([, language, , block = ""]) => {
    if (language === "sh") return block.replaceAll("\\\n", "").split("\n");
    if (language !== "console") return [];
    return Array.from(block.matchAll(/^[\w-]*[$] (.*)/gm), ([, command]) => command!);
  }).filter((line) => !run.includes(line));
}

const SHELL_WORD = /(?:'[^']*'|"[^"]*"|[^\s'"|;&<>()])+|\d?[<>]+&?|[|;&()]+/g;

/** Returns the arguments of each call of `gcheck` in a line of shell. */
export function findClientCalls(line: string): string[][] {
  const calls: string[][] = [];
  let call: string[] | undefined;
  let previous = "";
  for (const [word] of line.matchAll(SHELL_WORD)) {
    if (word.startsWith("#")) break;
    if (/^(\d?[<>]|[|;&()])/.test(word)) call = undefined;
    else if (call !== undefined) call.push(expandWord(word));
    else if (word === "gcheck" && !previous.startsWith("-")) {
      call = [];
      calls.push(call);
    }
    previous = word;
  }
  return calls;
}

/** A word as the shell passes it: with the home folder for `~/`, and without quotes. */
function expandWord(word: string): string {
  return word.replace(/^~\//, "/home/ada/").replaceAll(/'([^']*)'|"([^"]*)"/g, "$1$2");
}
