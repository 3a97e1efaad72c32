/**
 * Finds the script that an interpreter runs, in the arguments of its process: the kernel starts a
 * script with the interpreter of its first line, and the executable is then the interpreter.
 * @module
 */
import type { ProcessEntry } from "../../base/platform/host.ts";

/** How the arguments of an interpreter are read. */
interface Interpreter {
  /** Matches the file name of the executable, with its version. */
  readonly executable: RegExp;
  /** Options whose value is the next argument. */
  readonly withValue?: readonly string[];
  /** Options that take the place of a script, such as `-c`. */
  readonly instead?: readonly string[];
  /** Options whose value is the script. */
  readonly script?: readonly string[];
  /** Words before the options, such as `run`. */
  readonly commands?: readonly string[];
  /** What it adds to the name of a script if no file has that name. */
  readonly extension?: string;
  /** The option whose value is a module, such as `shop.worker`, and the extension of that module's file. */
  readonly module?: { readonly option: string; readonly extension: string };
}

const INTERPRETERS: readonly Interpreter[] = [
  {
    executable: /^(ba|da|a|hu|k|mk|pdk|z|fi|c|tc)?sh(-static)?$/,
    withValue: ["-o", "+o", "-O", "+O", "--rcfile", "--init-file"],
    instead: ["-c"],
  },
  {
    executable: /^(python|pypy)[\d.]*(-dbg)?$/,
    withValue: ["-W", "-X", "--check-hash-based-pycs"],
    instead: ["-c", "-m"],
    module: { option: "-m", extension: ".py" },
  },
  { executable: /^perl[\d.]*$/, withValue: ["-I"], instead: ["-e", "-E"] },
  { executable: /^ruby[\d.]*$/, withValue: ["-I", "-r", "-C", "-E"], instead: ["-e"] },
  {
    executable: /^node(js)?[\d.]*$/,
    withValue: ["-r", "--require", "--import", "--loader", "-C", "--conditions"],
    instead: ["-e", "--eval", "-p", "--print"],
    extension: ".js",
  },
  { executable: /^(deno|bun)$/, withValue: ["-c", "--config"], commands: ["run", "serve"] },
  {
    executable: /^php[\d.]*(-cgi)?$/,
    withValue: ["-c", "-d", "-z"],
    instead: ["-r", "-B", "-R", "-S"],
    script: ["-f", "-F"],
  },
  { executable: /^lua(jit)?[\d.]*$/, withValue: ["-l"], instead: ["-e"] },
  { executable: /^(tclsh|wish|guile|Rscript|escript|gjs)[\d.]*$/, instead: ["-c", "-e"] },
  { executable: /^(dotnet|mono|mono-sgen)$/, commands: ["exec"] },
  {
    executable: /^java$/,
    withValue: [
      ...["-cp", "-classpath", "--class-path", "-p", "--module-path", "--add-modules"],
      ...["--add-opens", "--add-exports", "--add-reads", "--patch-module", "--upgrade-module-path"],
      "--limit-modules",
    ],
    instead: ["-m", "--module"],
    script: ["-jar"],
  },
];

/** File names of shells. */
const SHELLS = INTERPRETERS[0]?.executable ?? /^sh$/;

/** The last part of a path, without the mark of a deleted executable. */
export function fileName(path: string): string {
  const whole = path.replace(/ \(deleted\)$/, "");
  return whole.slice(whole.lastIndexOf("/") + 1);
}

/** Multi-call executables, which behave as a different program depending on the name they are called by. */
const MULTI_CALL = ["busybox", "toybox", "coreutils", "gossipcheck"];

/** The arguments of a process from the name of its program on. */
function fromProgram({ executable, arguments: words }: ProcessEntry): readonly string[] {
  const [called = "", command] = words;
  const isBare = isMultiCall(called) && command !== undefined;
  const isHidden = executable === undefined;
  return isBare && (isHidden || isMultiCall(executable)) ? words.slice(1) : words;
}

/** Whether an executable is a multi-call binary, such as BusyBox. */
export function isMultiCall(executable: string): boolean {
  return MULTI_CALL.includes(fileName(executable));
}

/**
 * The name of the program that a process runs. This is normally the file name of its executable. If the
 * executable is unreadable or a multi-call binary, it is the name by which the process was called.
 */
export function programName(process: ProcessEntry): string {
  const { executable } = process;
  if (executable !== undefined && !isMultiCall(executable)) return fileName(executable);
  const [called = ""] = fromProgram(process);
  return fileName(called.replace(/^-/, ""));
}

/** Whether the process is a shell. */
export function isShell(process: ProcessEntry): boolean {
  return SHELLS.test(programName(process));
}

/** Whether a file name is that of a known interpreter. */
export function isInterpreter(name: string): boolean {
  return findInterpreter(name) !== undefined;
}

function findInterpreter(name: string): Interpreter | undefined {
  return INTERPRETERS.find(({ executable }) => executable.test(name));
}

/** The script of an interpreter as its arguments name it; `undefined` if it is no interpreter or runs none. */
export function findWrittenScript(process: ProcessEntry): string | undefined {
  const interpreter = findInterpreter(programName(process));
  const script = interpreter && scriptArgument(interpreter, fromProgram(process).slice(1));
  return script?.startsWith("file:///") ? script.slice("file://".length) : script;
}

/** The file that arguments without an extension stand for, as in `node server` and `python3 -m shop.worker`. */
export function findCompletedScript(process: ProcessEntry): string | undefined {
  const interpreter = findInterpreter(programName(process));
  if (interpreter === undefined) return undefined;
  const { extension, module, instead = [] } = interpreter;
  const written = findWrittenScript(process);
  if (written !== undefined) return extension && `${written}${extension}`;
  if (module === undefined) return undefined;
  const others = instead.filter((option) => option !== module.option);
  const name = scriptArgument({ ...interpreter, instead: others }, fromProgram(process).slice(1));
  return name && `${name.replaceAll(".", "/")}${module.extension}`;
}

/**
 * The path of the script that the process runs as an interpreter, provided that it has not changed its
 * working directory; `undefined` if it is no interpreter or runs no script.
 */
export function scriptOf(process: ProcessEntry): string | undefined {
  const script = findWrittenScript(process);
  return script === undefined ? undefined : inWorkingDirectory(script, process);
}

/** Makes a path absolute, if the working directory of the process is known. */
export function inWorkingDirectory(path: string, { workingDirectory }: ProcessEntry): string {
  if (path.startsWith("/") || workingDirectory === undefined) return path;
  return `${workingDirectory}/${path.replace(/^(\.\/+)+/, "")}`;
}

function scriptArgument(
  { withValue = [], instead = [], script = [], commands = [] }: Interpreter,
  words: readonly string[],
): string | undefined {
  for (let index = 0; index < words.length; index++) {
    const word = words[index] ?? "";
    if (index === 0 && commands.includes(word)) continue;
    if (script.includes(word) || word === "--") return words[index + 1];
    if (withValue.some((option) => hasValueJoined(word, option))) continue;
    if (instead.some((option) => names(word, option))) return undefined;
    if (withValue.some((option) => names(word, option))) index++;
    else if (!/^[-+]./.test(word)) return word === "-" ? undefined : word;
  }
  return undefined;
}

/** Whether a word is the option, or ends with its letter after others, as in `sh -ec`. */
function names(word: string, option: string): boolean {
  if (word === option) return true;
  return isLetter(option) && /^-[A-Za-z]+$/.test(word) && word.endsWith(option.slice(1));
}

/** Whether a word is the option with its value, as in `perl -Ilib`. */
function hasValueJoined(word: string, option: string): boolean {
  return isLetter(option) && word.startsWith(option) && word.length > option.length;
}

function isLetter(option: string): boolean {
  return /^-[A-Za-z]$/.test(option);
}
