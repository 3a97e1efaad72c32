/**
 * All checks of one member, in pages: both ends of the call.
 * @module
 */
import { CHECKS_MAX } from "../base/limits.ts";
import type { PeerCalls } from "../cluster/transport/peer_calls.ts";
import type { RunState } from "../status/fleet_model.ts";
import { CHECK_STATE, fitting } from "./codec.ts";
import { CHECKS, type ChecksPage, type ChecksRequest, PAGE_MAX_BYTES } from "./methods.ts";

/** A member that has still more pages counts as not answering. */
const PAGES_MAX = 1_000;

/** One page of runs that are in the order of their schedules. */
export function checksPage(runs: readonly RunState[], request: ChecksRequest): ChecksPage {
  const [run, following] = runs.filter(({ schedule }) => schedule >= (request.schedule ?? ""));
  if (run === undefined) return {};
  const skip = run.schedule === request.schedule ? request.skip : 0;
  const checks = fitting(run.checks.slice(skip), CHECK_STATE, PAGE_MAX_BYTES);
  const next = skip + checks.length < run.checks.length
    ? { schedule: run.schedule, skip: skip + checks.length }
    : following && { schedule: following.schedule, skip: 0 };
  return { run: { ...run, checks }, ...(next && { next }) };
}

/** Asks a member for its runs with all checks; undefined if it does not answer. */
export async function fetchChecks(calls: PeerCalls, name: string): Promise<RunState[] | undefined> {
  const runs: RunState[] = [];
  let request: ChecksRequest = { skip: 0 };
  for (let page = 0; page < PAGES_MAX; page++) {
    const result = await calls.call(name, CHECKS, request);
    if (!result.ok) return undefined;
    const { run, next }: ChecksPage = result.response;
    if (run !== undefined) {
      const earlier = runs.at(-1)?.schedule === run.schedule ? runs.pop()!.checks : [];
      runs.push({ ...run, checks: [...earlier, ...run.checks].slice(0, CHECKS_MAX) });
    }
    if (next === undefined) return runs;
    request = next;
  }
  return undefined;
}
