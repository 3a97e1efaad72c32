/**
 * The command `keys trust`: puts a file of operators' keys in force on the members.
 *
 * The keys come from the operator's file alone. `key_list_draft.ts` decides what the list says, and
 * `sign_entries.ts` which stored entries may be signed again. The command succeeds only for the members that
 * afterwards say that they trust the expected keys.
 * @module
 */
import { EXIT_CODE, UsageError } from "../../base/errors.ts";
import { printable } from "../../base/printable.ts";
import type { Entry } from "../../gossip/replication/entry.ts";
import { KEY_LISTS } from "../../operations/security/key_list.ts";
import { warn } from "../safety_checks.ts";
import type { ContextOf } from "./context.ts";
import { Interrupted } from "./interrupted.ts";
import { findEqualList, putInForce } from "./key_list_delivery.ts";
import {
  isNeeded,
  listAffected,
  makePlan,
  readTrustInput,
  type TrustPlan,
} from "./key_list_plan.ts";
import { reportOutcome } from "./key_list_report.ts";
import { explainWithheld, formatPlan } from "./key_list_text.ts";
import { chooseCandidates, countersign, readStoredEntries } from "./sign_entries.ts";

type Context = ContextOf<"keys">;

/** Returns the exit code. Raises `UsageError` and `UnreachableError`. */
export async function trustKeys(context: Context): Promise<number> {
  const { dryRun, isConfirmed, isStolen } = context.settings;
  const plan = await makePlan(context, await readTrustInput(context));
  const { signer, entries, affected } = plan;
  const stored = findEqualList(plan);
  const asks = !dryRun && !isConfirmed && stored === undefined;
  showPlan(context, plan, { asks });
  if (dryRun) {
    return reportOutcome(context, plan, { ending: "nothing was changed: this is a dry run" });
  }
  if (asks && !await askForList(context)) return EXIT_CODE.failed;

  const review = () => chooseCandidates(context, affected);
  if (isStolen) {
    if (asks && hasOtherLists(plan, await readStoredEntries(context))) return replan(context, plan);
    const receipts = await putInForce(context, plan, stored);
    const chosen = await review();
    if (chosen.size > 0) await countersign(context, signer, chosen, entries);
    return reportOutcome(context, plan, { chosen, receipts });
  }
  const chosen = await review();
  if (affected.some((each) => isNeeded(each) && !chosen.has(each))) {
    const ending = "nothing was changed, because the entries above would stop; -stolen removes " +
      "the key anyway";
    return reportOutcome(context, plan, { chosen: new Set(), declined: chosen, ending });
  }
  const present = await readStoredEntries(context);
  if (hasOtherLists(plan, present)) return replan(context, plan);
  await requireNoNewEntries(context, plan, present);
  if (chosen.size > 0) await countersign(context, signer, chosen, entries);
  return reportOutcome(context, plan, {
    chosen,
    receipts: await putInForce(context, plan, stored),
  });
}

/** Raises `UsageError` if a line of the file is withheld, unless the list is needed for a removal. */
function showPlan(context: Context, plan: TrustPlan, { asks }: { readonly asks: boolean }): void {
  if (context.settings.output === "text") context.print(formatPlan(plan));
  else if (asks) context.printError(formatPlan(plan));
  const problems = plan.withheld.map((each) => explainWithheld(plan, each));
  if (problems.length > 0 && !plan.isRemoval) {
    throw new UsageError(`nothing was changed: ${problems.join("; ")}`);
  }
  for (const problem of problems) warn(context, problem);
}

function hasOtherLists({ entries }: TrustPlan, present: readonly Entry[]): boolean {
  const seen = new Set(entries.map(({ hash }) => hash));
  return present.some(({ collection, hash }) => collection === KEY_LISTS && !seen.has(hash));
}

async function replan(context: Context, outdated: TrustPlan): Promise<number> {
  context.printError("gcheck: another list has come since the plan; this is the new plan\n");
  const plan = await makePlan(context, outdated);
  showPlan(context, plan, { asks: false });
  reportOutcome(context, plan, { ending: "nothing was changed: repeat the command" });
  return EXIT_CODE.failed;
}

/** Raises `UsageError` if a key that is about to be removed has signed more while the user was asked. */
async function requireNoNewEntries(
  context: Context,
  plan: TrustPlan,
  entries: readonly Entry[],
): Promise<void> {
  const shown = new Set(plan.affected.map(({ entry }) => entry.hash));
  const affected = await listAffected(context, { ...plan, entries });
  const added = affected.find((each) => isNeeded(each) && !shown.has(each.entry.hash));
  if (added === undefined) return;
  throw new UsageError(
    `nothing was changed: a key that you remove has signed ${printable(added.title)} meanwhile; ` +
      "repeat the command",
  );
}

async function askForList(context: Context): Promise<boolean> {
  if (!context.interactive) {
    throw new UsageError("keys trust asks before it changes keys, but has no terminal: give -yes");
  }
  if (await context.confirm!("Put this list in force?")) return true;
  if (context.interrupted.aborted) throw new Interrupted("interrupted; nothing was changed");
  context.printError("gcheck: nothing was changed\n");
  return false;
}
