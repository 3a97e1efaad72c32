/**
 * A part of guarantee 1: a deploy does what its plan says, and nothing else.
 * @module
 */
import type { Violation } from "./checker.ts";
import { includes, NEW_NAME } from "./fleet.ts";
import { findService } from "./queries.ts";
import { TALLY } from "./tally.ts";
import type { Trace } from "./trace.ts";

/** Compares the first command of a round with its plan. */
export function* checkPlan(
  { commands: [first, ...others], before, applied = before, facts, cancelled, old: deployed }:
    Trace,
): Generator<Violation> {
  const { record, end, startMs } = first!;
  if (record === undefined) return;
  const [certain, possible] = [new Set<string>(), new Set<string>()];
  for (const { schedule, steps } of record.plan.schedules) {
    for (
      const { kind, check, nodes, restarts, description } of steps.filter((it) =>
        it.kind !== "failing"
      )
    ) {
      const subjects = [
        ...restarts,
        ...listSubjects(schedule === NEW_NAME ? "keys" : schedule, check),
      ];
      // Allowance "staged secret": a plan cannot compare a file with the secret that a cancelled deploy may have
      // written there.
      const isUnsure = cancelled && description.includes("unless the file already has");
      const planned = kind === "change" && !isUnsure ? certain : possible;
      for (const node of nodes) subjects.forEach((it) => planned.add(`${node} ${it}`));
    }
  }
  const done = new Set([
    ...facts.filter(({ isChange, atMs }) => isChange && startMs <= atMs && atMs <= end.atMs).map((
      { node, schedule },
    ) => `${node} ${schedule}`),
    ...end.services.flatMap(({ node, schedule, files }, at) => {
      const old = applied.services[at]?.files ?? files;
      const nameCheck = (name: string) =>
        name.endsWith(".site") && !(name in files) ? "purge" : name;
      return Object.keys({ ...old, ...files }).filter((name) =>
        old[name] !== files[name] && !name.startsWith(".")
      )
        .map((name) => `${node} ${schedule}/${nameCheck(name)}`);
    }),
  ]);
  // Allowance "failed cancelled deploy": its rollback is in no plan. `checkTurns` judges it.
  for (const { node, schedule } of cancelled ? end.services : []) {
    const left = findService(applied, node, schedule)!.files;
    const isRolledBack = !includes(left, deployed[schedule]) &&
      facts.some((it) =>
        it.isChange && it.node === node && it.schedule === schedule &&
        includes(it.files, deployed[schedule])
      );
    for (const subject of isRolledBack ? done : []) {
      if (`${subject}/`.startsWith(`${node} ${schedule}/`)) possible.add(subject);
    }
  }
  const findAllowance = (detail: string) => {
    const [node, subject] = detail.split(" ");
    if (facts.some((it) => it.type === "disturbance" && it.node === node)) {
      return "plan of a struck member";
    }
    // The fault of an earlier round may last until the plan, which then says that it lacks the member's steps.
    const own = record.plan.schedules.find((it) => it.schedule === subject!.split("/")[0]);
    if (own?.unreached.includes(node!) && !certain.has(detail)) return "plan of a struck member";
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
  if (done.size > 0) TALLY.note("1 a deploy does what it has planned");
  for (const detail of done.difference(certain.union(possible))) {
    yield {
      guarantee: 1,
      rule: "does what it has not planned",
      detail,
      allowance: findAllowance(detail),
    };
  }
  for (const detail of end.code === 0 ? certain.difference(done) : []) {
    yield {
      guarantee: 1,
      rule: "plans what it does not do",
      detail,
      allowance: findAllowance(detail),
    };
  }
}

/** What the repair of a check changes: a file, and the service or action that has the name of the schedule. */
function listSubjects(schedule: string, check: string): string[] {
  if (check === "migrated" || check === "installed") return [schedule];
  const [, file] = /^file (.+)/.exec(check) ?? [];
  return file ? [schedule, `${schedule}/${file}`] : [];
}
