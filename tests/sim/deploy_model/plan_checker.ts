/**
 * Assertion 6 of the model: a deploy does what its plan says, and nothing else.
 * @module
 */
import type { Violation } from "./checker.ts";
import type { Trace } from "./trace.ts";

/** Compares the first command of a round with its plan. */
export function* checkPlan(
  { commands: [first, ...others], before, applied = before, facts }: Trace,
): Generator<Violation> {
  const { output, end } = first!;
  if (end === undefined) return;
  const [certain, possible] = [new Set<string>(), new Set<string>()];
  let nodes: string[] = [];
  for (const { text } of output) {
    if (text.startsWith("  on ")) nodes = text.match(/n\d+/g)!;
    const [, sign] = /^ {4}([~?]) /.exec(text) ?? [];
    const subjects = sign &&
      text.match(/\/srv\/\w+\/[^\s,]+|(?<=restart )\w+|(?<=migrate )schema/g);
    for (const node of nodes) {
      for (const it of subjects || []) (sign === "~" ? certain : possible).add(`${node} ${it}`);
    }
  }
  const done = new Set([
    ...facts.filter(({ type, atMs }) => type === "start" && atMs <= end.atMs).map((
      { node, schedule },
    ) => `${node} ${schedule}`),
    ...end.services.flatMap(({ node, schedule, files }, at) => {
      const old = applied.services[at]?.files ?? files;
      return Object.keys({ ...old, ...files }).filter((name) => old[name] !== files[name])
        .map((name) => `${node} /srv/${schedule}/${name}`);
    }),
  ]);
  const excuse = (detail: string) => {
    const [node, subject] = detail.split(" ");
    if (facts.some((it) => it.type === "disturbance" && it.node === node)) {
      return "plan of a struck member";
    }
    // After a fault in an earlier round, a member may still owe that round's migration.
    const isLate = facts.some((it) =>
      it.node === node && it.schedule === "schema" &&
      it.files.version !== first!.source.schema.version
    );
    if (subject === "schema" && isLate) return "plan of a struck member";
    // A colleague's apply restores what the plan has changed, and sends a release of its own.
    const isOverlapped = others.some(({ line, startMs }) =>
      startMs < end.atMs &&
      (line.startsWith("deploy") || subject!.includes("app") || certain.has(detail))
    );
    return isOverlapped && "changed by a colleague";
  };
  for (const detail of done.difference(certain.union(possible))) {
    yield { assertion: 6, rule: "does what it has not planned", detail, allowance: excuse(detail) };
  }
  for (const detail of end.code === 0 ? certain.difference(done) : []) {
    yield { assertion: 6, rule: "plans what it does not do", detail, allowance: excuse(detail) };
  }
}
