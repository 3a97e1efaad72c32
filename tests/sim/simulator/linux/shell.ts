/**
 * Runs shell scripts in virtual time, so that a simulated host runs the scripts that ship. It does not
 * expand file names, and the commands of a pipeline run one after the other.
 * @module
 */
import { parseScript, type ShellCommand, type Word, type WordPart } from "./shell_syntax.ts";

/** What a program gets from its shell. */
export interface ProgramCall {
  /** Without its own name. */
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly input: string;
  readonly print: (text: string) => void;
  readonly printError: (text: string) => void;
  /** Aborts when the program is killed. */
  readonly signal: AbortSignal;
}

/** A simulated program. It returns its exit code. */
export type Program = (call: ProgramCall) => number | Promise<number>;

/** What a shell needs of its host. */
export interface ShellHost {
  readonly programs: Readonly<Record<string, Program>>;
  read(path: string): string | undefined;
  write(path: string, text: string): void;
}

/** The exit code of a shell that was killed. */
export const KILLED = 137;

const TREES = new Map<string, ShellCommand>();

/** Runs a script, and resolves with its exit code. Rejects if it needs a program that is not simulated. */
export async function runScript(
  host: ShellHost,
  script: string,
  call: ProgramCall,
): Promise<number> {
  const streams = { input: { text: call.input }, 1: call.print, 2: call.printError };
  const shell = new Shell(host, call.signal, { ...call.environment }, call.args);
  return await shell.runToEnd(parse(script), streams);
}

function parse(script: string): ShellCommand {
  // The script of a `command` check has a new id each time.
  if (TREES.size > 200) TREES.clear();
  if (!TREES.has(script)) TREES.set(script, parseScript(script));
  return TREES.get(script)!;
}

interface Streams {
  readonly input: { text: string };
  readonly [descriptor: number]: (text: string) => void;
}

/** Thrown by `exit`, `return`, `break` and `continue`. */
class Jump {
  constructor(readonly kind: string, readonly status: number) {}
}

/** One shell or subshell. All its variables are exported. */
class Shell {
  readonly #host: ShellHost;
  readonly #signal: AbortSignal;
  readonly #variables: Record<string, string>;
  #args: readonly string[];
  #functions = new Map<string, ShellCommand>();
  #status = 0;
  /** The exit code of the last command substitution of the present command. */
  #substituted = 0;

  constructor(host: ShellHost, signal: AbortSignal, variables, args: readonly string[]) {
    this.#host = host;
    this.#signal = signal;
    this.#variables = variables;
    this.#args = args;
  }

  runToEnd(command: ShellCommand, streams: Streams): Promise<number> {
    return this.#run(command, streams).catch((error) => catchJump(error, "exit"));
  }

  #subshell(command: ShellCommand, streams: Streams): Promise<number> {
    const shell = new Shell(this.#host, this.#signal, { ...this.#variables }, this.#args);
    shell.#functions = new Map(this.#functions);
    shell.#status = this.#status;
    return shell.runToEnd(command, streams);
  }

  async #run(command: ShellCommand, streams: Streams): Promise<number> {
    this.#status = await this.#dispatch(command, streams);
    if (this.#signal.aborted) throw new Jump("exit", KILLED);
    return this.#status;
  }

  async #dispatch(command: ShellCommand, streams: Streams): Promise<number> {
    let status = 0;
    switch (command.kind) {
      case "simple":
        return await this.#simple(command, streams);
      case "list":
        for (const each of command.commands) status = await this.#run(each, streams);
        return status;
      case "pipeline": {
        let { input } = streams;
        for (const each of command.commands) {
          const output = { text: "" };
          const write = (text) => {
            output.text += text;
          };
          const pipe = each !== command.commands.at(-1) && { 1: write };
          status = await this.#subshell(each, { ...streams, input, ...pipe });
          input = output;
        }
        return status;
      }
      case "&&":
      case "||":
        status = await this.#run(command.left, streams);
        if ((status === 0) !== (command.kind === "&&")) return status;
        return await this.#run(command.right, streams);
      case "not":
        return Number(await this.#run(command.body, streams) === 0);
      case "subshell":
        return await this.#subshell(command.body, streams);
      case "redirected":
        return await this.#run(command.body, await this.#redirect(command, streams));
      case "if": {
        const isTrue = await this.#run(command.test, streams) === 0;
        const branch = isTrue ? command.body : command.otherwise;
        return branch ? await this.#run(branch, streams) : 0;
      }
      case "while":
      case "until":
        while ((await this.#run(command.test, streams) === 0) === (command.kind === "while")) {
          if (!await this.#iterate(command.body, streams)) break;
        }
        return 0;
      case "for":
        for (
          const value of command.words ? await this.#expand(command.words, streams) : this.#args
        ) {
          this.#variables[command.name] = value;
          const goesOn = await this.#iterate(command.body, streams);
          status = this.#status;
          if (!goesOn) break;
        }
        return status;
      case "case": {
        const text = await this.#join(command.word, streams);
        for (const { patterns, body } of command.branches) {
          for (const each of patterns) {
            if ((await this.#pattern(each, streams)).test(text)) return this.#run(body, streams);
          }
        }
        return 0;
      }
      case "function":
        this.#functions.set(command.name, command.body);
        return 0;
    }
  }

  /** Resolves with whether the loop goes on. */
  #iterate(body: ShellCommand, streams: Streams): Promise<boolean> {
    return this.#run(body, streams).then(() => true, (error) => {
      catchJump(error, "break", "continue");
      return error.kind === "continue";
    });
  }

  async #redirect({ redirections }, streams: Streams): Promise<Streams> {
    const next = { ...streams };
    for (const { descriptor, operator, target } of redirections) {
      const path = await this.#join(target, streams);
      if (operator === "<") next.input = { text: this.#host.read(path) ?? "" };
      else if (path === "-" || path === "/dev/null") next[descriptor] = () => {};
      else if (operator.endsWith("&")) next[descriptor] = next[Number(path)];
      else {
        if (operator === ">") this.#host.write(path, "");
        next[descriptor] = (text) => this.#host.write(path, (this.#host.read(path) ?? "") + text);
      }
    }
    return next;
  }

  async #simple({ assignments, words }, streams: Streams): Promise<number> {
    this.#substituted = 0;
    const fields = await this.#expand(words, streams);
    const assigned = fields.length === 0 ? this.#variables : {};
    for (const [name, word] of assignments) assigned[name] = await this.#join(word, streams);
    return fields.length === 0 ? this.#substituted : await this.#call(fields, assigned, streams);
  }

  async #call([name, ...args]: string[], assigned: object, streams: Streams): Promise<number> {
    const body = this.#functions.get(name!);
    if (body) {
      const outer = this.#args;
      this.#args = args;
      return await this.#run(body, streams).catch((error) => catchJump(error, "return"))
        .finally(() => {
          this.#args = outer;
        });
    }
    switch (name) {
      case "exit":
      case "return":
      case "break":
      case "continue":
        throw new Jump(name, Number(args[0] ?? this.#status));
      case "exec":
        if (args.length === 0) return 0;
        throw new Jump("exit", await this.#call(args, assigned, streams));
      case "eval":
        return await this.#run(parse(args.join(" ")), streams);
      case "set":
        if (args[0] === "--") this.#args = args.slice(1);
        return 0;
      case "shift":
        this.#args = this.#args.slice(Number(args[0] ?? 1));
        return 0;
      case "export":
        for (const [key, ...value] of args.map((each) => each.split("="))) {
          if (value.length > 0) this.#variables[key!] = value.join("=");
        }
        return 0;
      case "unset":
        for (const key of args) delete this.#variables[key];
        return 0;
      case "read":
        return this.#readLine(args.filter((each) => each !== "-r"), streams.input);
    }
    const program = this.#host.programs[name!.replace(/^(?:\/usr)?\/bin\//, "")];
    if (program === undefined) throw new Error(`the program ${name} is not simulated`);
    return await program({
      args,
      environment: { ...this.#variables, ...assigned },
      input: streams.input.text,
      print: streams[1]!,
      printError: streams[2]!,
      signal: this.#signal,
    });
  }

  #readLine(names: readonly string[], input: Streams["input"]): number {
    const [line = "", ...rest] = input.text.split("\n");
    const fields = line.trim().split(/\s+/);
    input.text = rest.join("\n");
    for (const name of names) {
      this.#variables[name] = name === names.at(-1) ? fields.join(" ") : fields.shift() ?? "";
    }
    return Number(rest.length === 0);
  }

  /** Expands words, and splits what is not quoted. */
  async #expand(words: readonly Word[], streams: Streams): Promise<string[]> {
    const fields: string[] = [];
    for (const word of words) {
      let open: string | undefined;
      for (const part of word) {
        const text = "text" in part ? part.text : await this.#substitute(part, streams);
        const isWhole = "text" in part || part.isQuoted;
        const pieces = !isWhole ? text.split(/\s+/) : part.name === "@" ? this.#args : [text];
        for (const [index, piece] of pieces.entries()) {
          if (index > 0 && open !== undefined) fields.push(open);
          if (index > 0) open = undefined;
          if (piece !== "" || isWhole) open = (open ?? "") + piece;
        }
      }
      if (open !== undefined) fields.push(open);
    }
    return fields;
  }

  async #join(word: Word, streams: Streams): Promise<string> {
    let text = "";
    for (const part of word) text += part.text ?? await this.#substitute(part, streams);
    return text;
  }

  async #pattern(word: Word, streams: Streams): Promise<RegExp> {
    let source = "";
    for (const part of word) {
      const text = (await this.#join([part], streams)).replace(/[.+^${}()|\\]/g, "\\$&");
      source += part.isQuoted
        ? text.replace(/[*?[\]]/g, "\\$&")
        : text.replaceAll("?", ".").replaceAll("*", ".*");
    }
    return new RegExp(`^${source.replaceAll("[!", "[^")}$`, "s");
  }

  async #substitute(part: WordPart, streams: Streams): Promise<string> {
    if ("script" in part) {
      let output = "";
      const write = (text) => {
        output += text;
      };
      const capture = { ...streams, 1: write };
      this.#substituted = await this.#subshell(part.script, capture);
      return output.replace(/\n+$/, "");
    }
    const { name, operator, operand } = part;
    const value = this.#parameter(name);
    if (!operator) return value;
    if (operator.endsWith("-")) return value || await this.#join(operand, streams);
    if (operator.endsWith("+")) return value && await this.#join(operand, streams);
    const pattern = await this.#pattern(operand, streams);
    const cuts = Array.from({ length: value.length + 1 }, (_, at) => at);
    if (operator === "##" || operator === "%") cuts.reverse();
    return operator[0] === "#"
      ? value.slice(cuts.find((at) => pattern.test(value.slice(0, at))))
      : value.slice(0, cuts.find((at) => pattern.test(value.slice(at))));
  }

  #parameter(name: string): string {
    if (name === "?") return String(this.#status);
    if (name === "#") return String(this.#args.length);
    if (name === "@" || name === "*") return this.#args.join(" ");
    return (/^\d/.test(name) ? this.#args[Number(name) - 1] : this.#variables[name]) ?? "";
  }
}

/** The exit code of a jump of one of these kinds. Throws anything else again. */
function catchJump(error: unknown, ...kinds: string[]): number {
  if (error instanceof Jump && kinds.includes(error.kind)) return error.status;
  throw error;
}
