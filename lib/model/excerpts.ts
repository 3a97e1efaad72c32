/**
 * Excerpts are the parts of an action's output that may quote a managed file. Only the role `admin` gets
 * them. They are separate from `output`, so code that reads only `output`, such as notifications, cannot show
 * them.
 *
 * When an action is encoded, each excerpt is appended to the output after a heading line.
 * @module
 */

/** Precedes the log of a service in an encoded output. */
export const SERVICE_LOG_HEAD = "--- the last lines of its service\n";
const DIFFERENCE_HEAD = "--- old\n+++ new\n";
/** Matches the heading of a diff, which `copy -dry-run` prints too. */
export const DIFFERENCE = /^--- old\n\+\+\+ new$/m;

/** `difference`: the changed lines of a file. `service_log`: what a service or its restart has written. */
export interface Excerpt {
  readonly kind: "difference" | "service_log";
  readonly text: string;
}

/** The output of an action, and its excerpts. */
export interface ActionTexts {
  readonly output: string;
  readonly excerpts?: readonly Excerpt[] | undefined;
}

const HEADS = { difference: DIFFERENCE_HEAD, service_log: SERVICE_LOG_HEAD };

/** The output with its excerpts, as `admin` reads it and as it is encoded. `splitOutput` reverses it. */
export function wholeOutput({ output, excerpts = [] }: ActionTexts): string {
  return excerpts.reduce(
    (whole, { kind, text }) => withLineEnd(whole) + HEADS[kind] + text,
    output,
  );
}

/** Splits the encoded output of an action into its public part and its excerpts. */
export function splitOutput(whole: string): ActionTexts {
  const logAt = whole.indexOf(SERVICE_LOG_HEAD);
  const before = logAt === -1 ? whole : whole.slice(0, logAt);
  const differenceAt = before.search(DIFFERENCE);
  if (logAt === -1 && differenceAt === -1) return { output: whole };
  const excerpts: Excerpt[] = [];
  if (differenceAt !== -1) {
    excerpts.push({
      kind: "difference",
      text: before.slice(differenceAt + DIFFERENCE_HEAD.length),
    });
  }
  if (logAt !== -1) {
    excerpts.push({ kind: "service_log", text: whole.slice(logAt + SERVICE_LOG_HEAD.length) });
  }
  return { output: differenceAt === -1 ? before : before.slice(0, differenceAt), excerpts };
}

/**
 * The output of an action for roles other than `admin`, and for alerts. After the failed start of a service,
 * an older result has one line of its log there.
 */
export function readPublicOutput(action: ActionTexts & { readonly droppedBytes: number }): string {
  const { output, excerpts, droppedBytes } = action;
  const log = excerpts?.find(({ kind }) => kind === "service_log");
  const line = output.trim();
  if (log === undefined || line.includes("\n")) return output;
  // A truncated log may have lost that line.
  return droppedBytes > 0 || log.text.includes(line) ? "" : output;
}

/** Appends a newline to a string, unless it is empty or already ends with one. */
export function withLineEnd(text: string): string {
  return text === "" || text.endsWith("\n") ? text : `${text}\n`;
}
