/**
 * Asserts that `gcheck deployments` agrees with the hosts and with the terminal at the end of a round.
 * @module
 */
import { AssertionError } from "@std/assert";
import { enforce, listFiles } from "./fleet.ts";
import type { Player } from "./play.ts";
import { describeState, describeTrace, type Trace } from "./trace.ts";

/** The members may need this many polls to record the end of a rollback. */
const POLLS_MAX = 20;
const POLL_MS = 10_000;

/** By player: the number of deployments in its earlier rounds. */
const EARLIER = new WeakMap<Player, number>();

/** Rejects if a deployment of the round that has just ended is described wrongly. */
export async function assertRecordsAgree(player: Player): Promise<void> {
  const list = async () => JSON.parse(await player.ask("deployments -o json")).deployments;
  let all = await list();
  for (let poll = 0; poll < POLLS_MAX && all.some(isUnfinished); poll++) {
    await player.world.pass(POLL_MS);
    all = await list();
  }
  const records = all.slice(0, all.length - (EARLIER.get(player) ?? 0));
  EARLIER.set(player, all.length);
  const { schedules } = JSON.parse(await player.ask("schedule list -o json"));
  const hasStages = schedules.some((each) => each.staged_nodes);
  const [wrong] = checkRecords(player.trace, records, hasStages);
  if (wrong === undefined) return;
  const details = [JSON.stringify(records), ...describeTrace(player.trace)];
  throw new AssertionError([`WRONG record: ${wrong}`, ...details].join("\n"));
}

function isUnfinished({ outcome, ending }): boolean {
  return ["running", "abandoned", "rolling_back"].includes(ending ?? outcome);
}

function* checkRecords(trace: Trace, records, hasStages: boolean): Generator<string> {
  for (const { id, outcome } of records.filter(isUnfinished)) {
    if (outcome !== "abandoned" || !hasStages) yield `${id} never ends`;
  }
  // After `apply`, the hosts have what no deployment has sent.
  if (records.length === 0 || trace.commands.some(({ line }) => line.startsWith("apply"))) return;
  yield* checkFiles(trace, records);
  if (trace.commands.length === 1) yield* checkEnding(trace, records[0]);
}

/** The hosts have the files of the newest deployment that says `deployed`, or else the old ones. */
function* checkFiles({ after, old, commands }: Trace, records): Generator<string> {
  for (const service of after!.services) {
    const { schedule, files } = service;
    const says = (state: string) => (record) =>
      record.schedules.some((each) => each.schedule === schedule && each.state === state);
    const deployed = records.find(says("deployed"));
    if (!deployed && !records.some(says("rolled_back"))) continue;
    const own = commands.filter(({ user, line }) =>
      user === deployed?.user &&
      line.startsWith("rollback") === deployed.source.startsWith("rollback")
    );
    const command = deployed === records[0] && deployed.outcome === "deployed"
      ? own.at(-1)
      : own[0];
    const source = command?.source ?? old;
    if (listFiles(enforce(source[schedule], files)) === listFiles(files)) continue;
    yield `it says ${deployed ? "deployed" : "rolled back"}, but ${describeState(service)}`;
  }
}

/** The lines of a command, without those about the end of another deployment that was unfinished. */
function* listOwnLines({ output }, id: string): Generator<string> {
  let isAboutOther = false;
  for (const { text } of output) {
    if (text.startsWith("ending the unfinished")) isAboutOther = !text.includes(id);
    else isAboutOther &&= /^(rolling back|not recovered|not rolled back|gcheck: | )/.test(text);
    if (!isAboutOther) yield text;
  }
}

function* checkEnding({ commands: [command], before, after }: Trace, record): Generator<string> {
  const { outcome, ending } = record;
  const lines = [...listOwnLines(command, record.id)];
  const hasPrinted = (pattern: RegExp) => lines.some((line) => pattern.test(line));
  if (command.end!.code === 0 && outcome !== "deployed") {
    yield `it says ${outcome} after exit code 0`;
  }
  if (outcome === "deployed" && hasPrinted(/^Deploy incomplete/) && !record.shortfall) {
    yield "it omits that it is incomplete";
  }
  if (hasPrinted(/^rolling back/) && ending === undefined) yield "its rollback has no end";
  if (hasPrinted(/^not recovered/) !== (ending === "not_recovered")) {
    yield `it says ${ending}, unlike the terminal`;
  }
  if (ending !== "recovered") return;
  if (hasPrinted(/^not rolled back/)) yield "it omits what stays";
  for (const [index, { answers }] of before.services.entries()) {
    const now = after!.services[index]!;
    if (answers && !now.answers) yield `it says recovered, but ${describeState(now)}`;
  }
}
