/**
 * The warning about a silence that leaves other checks unwatched: while a silenced check fails, those that
 * depend on it are skipped, and a skipped check alerts nobody.
 * @module
 */
import { listSome } from "../../../base/lists.ts";
import { matchesPattern } from "../../../model/node_patterns.ts";
import { findWaiting } from "../../../model/change_groups.ts";
import { sharedDefinition } from "../../../operations/schedules/versions.ts";
import type { SilenceScope } from "../../../model/views/silence_model.ts";
import { warn } from "../../safety_checks.ts";
import type { CommandContext } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { readIfPossible } from "../schedules/schedule_plan.ts";
import { NAMED_MAX } from "../../../base/limits.ts";

/** Warns of the checks that depend on those of a silence, and that it does not name. */
export async function warnOfUnwatched(context: CommandContext, scope: SilenceScope): Promise<void> {
  const { schedule = "*", check: pattern } = scope;
  if (pattern === undefined) return;
  const isSilenced = (name: string) => matchesPattern(pattern, name);
  const covered = (await apiOf(context).schedules()).filter(({ name, checks }) =>
    matchesPattern(schedule, name) && checks.some((each) => isSilenced(each.name)) &&
    checks.some((each) => !isSilenced(each.name))
  );
  for (
    const { name, versions } of await Promise.all(
      covered.map((each) => readIfPossible(context, each.name)),
    )
  ) {
    if (!versions.present && !versions.stage) continue;
    const { checks } = sharedDefinition(versions);
    const silenced = checks.map((each) => each.name).filter(isSilenced);
    const names = [...findWaiting(checks, silenced, { inGroups: false }).keys()];
    if (names.length === 0) continue;
    warn(
      context,
      `while ${name}/${pattern} fails, the checks that depend on it are skipped and cannot alert: ` +
        `${listSome(names, NAMED_MAX)}; with "gcheck accept" they keep running`,
    );
  }
}
