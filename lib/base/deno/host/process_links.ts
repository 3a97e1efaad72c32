/**
 * Parses the list of links under /proc that `ls -ln` prints.
 * @module
 */

/** Links of one process, by a name such as `exe` or `fd/0`; one that the kernel hides is absent. */
export type ProcessLinks = Readonly<Partial<Record<"exe" | "cwd" | `fd/${number}`, string>>>;

const LINE = /^l[^/]* \/proc\/(\d+)\/(exe|cwd|fd\/\d+)(?: -> (.*))?$/s;

/**
 * Parses the output of `ls -ln` for `/proc/PID/exe`, `cwd` and `fd/N`. If a link target contains a
 * line feed, that process is listed as `ambiguous`, and so is the process that the following line names.
 * Their links must be read individually.
 */
export function parseLinks(
  text: string,
): { links: Map<number, ProcessLinks>; ambiguous: number[] } {
  const links = new Map<number, Record<string, string>>();
  /** For each link, the process of the line before it. */
  const seen = new Map<string, number | undefined>();
  const ambiguous = new Set<number>();
  let last: number | undefined;
  for (const line of text.split("\n").slice(0, -1)) {
    const match = LINE.exec(line);
    if (match === null) {
      if (last !== undefined) ambiguous.add(last);
      continue;
    }
    const pid = Number(match[1]);
    const name = match[2]!;
    const target = match[3];
    const key = `${pid}/${name}`;
    if (seen.has(key)) {
      for (const each of [pid, last, seen.get(key)]) if (each !== undefined) ambiguous.add(each);
    } else {
      seen.set(key, last);
      const found = links.get(pid) ?? {};
      if (target !== undefined) found[name] = target;
      links.set(pid, found);
    }
    last = pid;
  }
  return { links, ambiguous: [...ambiguous] };
}
