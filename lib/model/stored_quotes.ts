/**
 * The codec of texts that may quote the output of a service, which only `admin` may read.
 *
 * Releases up to 0.9.0 stored such a quote as plain text. A decoder therefore finds it by its words, and hides it.
 * Later releases keep it in a private span or an excerpt, and write `marksQuotes` if their own words look like a
 * quote. That field never leaves the codecs.
 * @module
 */
import { type Codec, mapped } from "../base/msgpack_codec.ts";
import { HIDDEN } from "./hidden.ts";

/** The field of a stored row that says that its text has no unmarked quote. */
export interface QuoteMark {
  readonly marksQuotes?: boolean | undefined;
}

/** The words before a quote: in the cause of a deployment, and after a failed command of a change. */
const SERVICE_WORDS = [
  / failed on [^\n]{1,255}?: \S{1,255} wrote: /,
  /: its repair ended with [^:]{1,40}: /,
  /\bthe (?:restart|reload|start|stop|repair)(?: of (?:"(?:[^"\\]|\\.){1,255}"|\S{1,255}))? (?:failed with|timed out)[^:;()]{0,40}: /s,
];
/** The first line of a failed `systemctl start`, as the last of several lines. */
const START_ERROR =
  /\n(?:(?:Job|A dependency job|Assertion failed on job) for|Failed to start) \S+\.[a-z]+[ :.][^\n]*\n?$/;
/** What systemd writes to the journal of a service whose start fails. A truncated output may have only this. */
const START_JOURNAL =
  /^(?:Starting \S+\.service\b.*\.\.\.$|\S+\.service: (?:(?:Main|Control) process exited|Failed with result))/m;

/** Where the output of a service begins in a text without a mark. It reaches to the end. */
export function findServiceQuote(text: string): number | undefined {
  const matches = SERVICE_WORDS.flatMap((words) => {
    const match = words.exec(text);
    return match === null ? [] : [match.index + match[0].length];
  });
  return matches.length === 0 ? undefined : Math.min(...matches);
}

/** Hides the output of a service in a text without a mark. */
export function withoutServiceQuote(text: string): string {
  const start = findServiceQuote(text);
  return start === undefined ? text : text.slice(0, start) + HIDDEN;
}

/** Whether the output of a failed action without a mark is the journal of a failed start. */
export function resemblesJournal(
  { output, droppedBytes }: { readonly output: string; readonly droppedBytes: number },
): boolean {
  return START_ERROR.test(output) || (droppedBytes > 0 && START_JOURNAL.test(output));
}

/** Wraps the codec of a row with the field `marksQuotes`, which is about the text in `field`. */
export function withQuoteMark<T extends object, M = unknown>(
  field: string,
  codec: Codec<T & QuoteMark, M>,
): Codec<T, M> {
  const readText = (value: object) => {
    const text = (value as Record<string, unknown>)[field];
    return typeof text === "string" && findServiceQuote(text) !== undefined ? text : undefined;
  };
  return mapped<T, T & QuoteMark, M>(codec, {
    write: (value) => readText(value) === undefined ? value : { ...value, marksQuotes: true },
    read({ marksQuotes, ...value }) {
      const text = marksQuotes ? undefined : readText(value);
      return (text === undefined ? value : { ...value, [field]: withoutServiceQuote(text) }) as T;
    },
  });
}
