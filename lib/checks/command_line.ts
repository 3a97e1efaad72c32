/**
 * Commands that checks run: how they are written in a check file, and how they run with their stdout
 * and stderr apart.
 * @module
 */
import { HostError, UsageError } from "../errors.ts";
import { ACTION_TIMEOUT_MAX_MS, COMMAND_OUTPUT_MAX_BYTES } from "../limits.ts";
import { utf8Length } from "../utf8.ts";
import type { ProbeContext } from "./check_type.ts";
import { COMMAND, type Kind, listOf, mapOf } from "./kinds.ts";
import { describe, quote } from "./quote.ts";

/** A shell command, or the words of one: a program and its arguments, in which nothing is expanded. */
export const COMMAND_LINE: Kind<string> = {
  name: "command, or a list of words",
  schema: { anyOf: [COMMAND.schema, { type: "array", items: { type: "string" }, minItems: 1 }] },
  isShell: true,
  read: (value) =>
    COMMAND.read(Array.isArray(value) ? WORDS.read(value).map(quoteWord).join(" ") : value),
};

/** A text that may be empty. */
const WORD: Kind<string> = {
  name: "text",
  schema: { type: "string" },
  read(value) {
    if (typeof value !== "string") throw new UsageError(`must hold texts, not ${describe(value)}`);
    if (!value.includes("\0") && value.isWellFormed()) return value;
    throw new UsageError("contains a NUL character or half a surrogate pair");
  },
};
const WORDS = listOf(WORD);
const VARIABLE_NAME = /^[A-Za-z_][A-Za-z0-9_]*$/;
/** What the shell takes as it is. */
const PLAIN_WORD = /^(?:--?[\w@%+=:,./-]+|[\w@%+:,./-]+)$/;

/** Writes a text so that the shell reads it as one word. */
export function quoteWord(text: string): string {
  return PLAIN_WORD.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

/** Environment variables by name. */
export const VARIABLES: Kind<Readonly<Record<string, string>>> = {
  name: "object of text",
  schema: {
    type: "object",
    propertyNames: { pattern: VARIABLE_NAME.source },
    additionalProperties: { type: "string" },
  },
  read(value) {
    const variables = mapOf(WORD).read(value);
    const wrong = Object.keys(variables).find((name) => !VARIABLE_NAME.test(name));
    if (wrong === undefined) return variables;
    throw new UsageError(`has the name ${quote(wrong)}; expected a name such as "LC_ALL"`);
  },
};

/** How a command runs. */
export interface CommandSettings {
  /** A shell command. */
  readonly command: string;
  /** Added to the environment that actions have. */
  readonly environment: Readonly<Record<string, string>> | undefined;
  /** Its working directory; absent for that of the daemon. */
  readonly directory: string | undefined;
  /** The name of the user that it runs as; absent for the user of the daemon. */
  readonly user: string | undefined;
}

/** How a command ended. */
export interface CommandEnd {
  /** Its exit status; 128 and the number of the signal if one ended it. */
  readonly status: number;
  readonly stdout: string;
  readonly stderr: string;
}

/**
 * Runs a command and waits for its end and for that of all that can write to its stderr. Rejects with
 * `HostError` if it cannot be started or writes too much.
 */
export async function runCommand(
  { command, directory, user, environment }: CommandSettings,
  { host, signal, environment: purpose }: ProbeContext,
): Promise<CommandEnd> {
  const call = { signal };
  if (directory !== undefined && (await host.fileStatus(directory, call))?.type !== "directory") {
    throw new HostError(`the working directory ${directory} does not exist`);
  }
  if (user !== undefined && await host.accounts.user(user, call) === undefined) {
    throw new HostError(`the user ${JSON.stringify(user)} does not exist`);
  }
  const mark = crypto.randomUUID();
  const place = directory === undefined ? "" : `cd ${quoteWord(directory)} && `;
  const body = user === undefined
    ? EVALUATE
    : `exec su -s /bin/sh -c ${quoteWord(EVALUATE)} ${quoteWord(user)}`;
  const { end, output, droppedBytes } = await host.runShell(scriptOf(place + body, mark), {
    ...{ id: mark, signal, timeoutMs: ACTION_TIMEOUT_MAX_MS },
    environment: { ...purpose, ...environment, GOSSIPCHECK_COMMAND: command },
    outputLimitBytes: 3 * COMMAND_OUTPUT_MAX_BYTES,
  });
  const [stdout = "", status, withDot] = output.split(mark);
  const stderr = withDot?.slice(0, -1);
  const isLong = (text = "") => utf8Length(text) > COMMAND_OUTPUT_MAX_BYTES;
  if (droppedBytes > 0 || isLong(stdout) || isLong(stderr)) {
    throw new HostError(`the command wrote more than ${COMMAND_OUTPUT_MAX_BYTES} bytes`);
  }
  if (end.type !== "exited" || status === undefined || stderr === undefined) {
    throw new HostError("the command was ended by something else");
  }
  if (user !== undefined && stderr.startsWith("su: ")) throw new HostError(stderr.trimEnd());
  return { status: Number(status), stdout, stderr };
}

/**
 * Runs the command, which stands in no command line: a plugin that counts processes by their arguments
 * would count the shells of its own check.
 */
const EVALUATE = 'command=$GOSSIPCHECK_COMMAND; unset GOSSIPCHECK_COMMAND; eval "$command"';

/**
 * Prints the command's stdout, its exit status and its stderr, with the mark between them. The shell
 * takes away line ends at the end of the stderr but for the dot after them.
 */
function scriptOf(body: string, mark: string): string {
  const run = `(${body}) 2>&1 >&3 3>&-; printf '%s' "${mark}$?" >&3`;
  const keep = `head -c ${COMMAND_OUTPUT_MAX_BYTES + 1}; cat >/dev/null; printf .`;
  return `exec 3>&1; errors=$({ ${run}; } | { ${keep}; }); printf '%s' "${mark}$errors"`;
}
