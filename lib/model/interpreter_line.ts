/**
 * Judges the `#!` line of a script. It is apart from the checks, because the small client needs it too.
 * @module
 */

/** A byte order mark before `#!`: as a character, or as the bytes of UTF-8 or UTF-16 in Latin-1. */
const MARKED = /^(?:(?:\ufeff|\xef\xbb\xbf)#!|\xff\xfe#\0!|\xfe\xff\0#\0!)/;

/** Says why a script cannot run, to follow its name; undefined if its `#!` line is right, or if it has none. */
export function judgeScriptHeader(text: string): string | undefined {
  const hasMark = MARKED.test(text);
  const [end] = hasMark || text.startsWith("#!") ? /\r\0?\n|[\r\n]/.exec(text) ?? [] : [];
  const hasReturn = end?.startsWith("\r");
  if (!hasMark && !hasReturn) return undefined;
  const faults = [
    ...hasMark ? ["a byte order mark before"] : [],
    ...hasReturn ? [`${end === "\r" ? "CR alone" : "the line end of Windows (CR LF)"} after`] : [],
  ];
  return `has ${faults.join(" and ")} its #! line, so Linux does not find the interpreter; ` +
    "save it as UTF-8 without a byte order mark, and with LF line ends";
}
