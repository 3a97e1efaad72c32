/**
 * The commands that the operator of the crossed simulation draws from. Each command of `gcheck` is in
 * `COMMANDS` or in `UNRELATED`, and a test compares both with the table of the product.
 * @module
 */
import { sample } from "../../../../lib/gossip/batches/sample.ts";
import type { SilencesRecord } from "../../../../lib/model/views/silence_model.ts";
import type { Effect } from "../../../drill/judge/evidence.ts";
import { check, repaired, type WorldDaemon } from "../../simulator/daemons.ts";
import { BASE, CHECKS } from "./fleet.ts";
import type { Operator } from "./operator.ts";

/** Runs a command. It may do nothing if nothing is there to run it on. */
export type Command = (operator: Operator) => Promise<unknown>;

const SILENCED: readonly Effect[] = ["alerts", "reminders", "repairs"];
const BRIEF = { action_timeout: "5s" };
const GUARD = "-no-wait -drain 2s -healthy web -healthy-timeout 15s";

/** By the name of a command with its step, and then a flag that makes it another thing. */
export const COMMANDS: Readonly<Record<string, Command>> = {
  "schedule add": (operator) => addWeb(operator),
  "schedule add -batch-size": (operator) => addWeb(operator, " -batch-size 1,100%"),
  "schedule add -drain": async (operator) => {
    operator.mayDrain();
    await addWeb(operator, " -drain 2s -healthy-timeout 15s", repaired("conf", BRIEF));
    operator.fleet.break(operator.member(), "web/conf");
  },
  "schedule rollback": async (operator) => {
    mayChangeVersion(operator);
    // There may be no earlier version yet.
    if ((await operator.gcheck("schedule rollback web")).status !== 2) return;
    await addWeb(operator);
    await operator.gcheck("schedule rollback web");
  },
  "schedule pause": async (operator) => {
    operator.mayPause();
    const { status } = await operator.gcheck("schedule pause web");
    if (status === 0) operator.holds.confirm("pause");
  },
  "schedule resume": (operator) => operator.release("pause", "schedule resume web"),
  "schedule run": (operator) =>
    operator.gcheck(`schedule run ${operator.random.pick(["base", "web"])}`),
  "schedule remove": (operator) => removeWeb(operator, "schedule remove web"),
  "schedule list": (operator) => operator.gcheck("schedule list"),
  "schedule show": (operator) => operator.gcheck("schedule show base"),
  "apply": (operator) => {
    const { settings, file } = nextVersion(operator);
    const input = { schedules: { web: { file: "web.json", ...settings } } };
    return define(operator, "apply fleet.json", { file, input });
  },
  "apply -prune": (operator) => {
    const input = { schedules: { base: { file: "base.json", ...BASE.flags } } };
    return removeWeb(operator, "apply fleet.json -prune", { file: BASE.checks, input });
  },
  "tags set": async (operator) => {
    const { name } = operator.member();
    await operator.gcheck(`tags set role=web -nodes ${name}`);
  },
  "tags unset": async (operator) => {
    const { name } = operator.member();
    operator.mayRemove("tags", "web", [name]);
    await operator.gcheck(`tags unset role -nodes ${name}`);
  },
  "silence add": async (operator) => {
    const { random } = operator;
    const check = random.pick(CHECKS);
    const scope = random.pick([check, check.split("/")[0]!, ""]);
    const member = scope === "" || random.chance(0.7) ? operator.member() : undefined;
    const [flags, effects] = random.pick<[string, readonly Effect[]]>([
      ["", SILENCED],
      [" -hold alerts", ["alerts", "reminders"]],
      [" -hold repairs", ["repairs"]],
    ]);
    const selector = scope === "" ? "" : ` -${scope === check ? "check" : "schedule"} ${scope}`;
    const delayMs = random.pick([0, 0, 0, 10_000]);
    const line = `silence add${selector}${flags}`;
    await operator.silence({ line, member, scope, effects, delayMs });
    for (const each of [member ?? operator.member(), operator.member()]) {
      operator.fleet.break(each, check);
    }
  },
  "silence list": (operator) => operator.gcheck("silence list"),
  "silence remove": async (operator) => {
    if (operator.random.chance(0.6)) await COMMANDS["silence add"]!(operator);
    await operator.fleet.world.pass(operator.random.below(10_000));
    const at = operator.random.pick(operator.fleet.world.running);
    const { status, stdout } = await operator.gcheck("silence list -output json", { at });
    const { silences }: SilencesRecord = status === 0 ? JSON.parse(stdout) : { silences: [] };
    if (silences.length === 0) return;
    const { id, kind, comment, nodes } = operator.random.pick(silences);
    const key = kind === "maintenance" ? `maintenance ${nodes} ${comment}` : comment;
    await operator.release(key, `silence remove ${id}`, at);
  },
  "maintenance start": async (operator) => {
    const { fleet, random } = operator;
    const [member, check] = [operator.member(), random.pick(CHECKS)];
    await operator.silence({ line: "maintenance start", member, scope: "", effects: SILENCED });
    for (const each of [member, operator.member()]) fleet.break(each, check);
    fleet.break(member, "base/motd", { repairable: true });
    if (random.chance(0.5)) return;
    // A good deploy.
    await fleet.world.pass(12_000);
    fleet.fix(member, check);
    await endMaintenance(operator, member);
  },
  "maintenance end": (operator) => endMaintenance(operator, operator.member()),
  "ack": (operator) => {
    const { fleet, random } = operator;
    const open = fleet.evidence.failures.filter(({ untilMs }) => untilMs === undefined);
    const { node, check: scope } = open.length > 0
      ? random.pick(open)
      : { node: "", check: "base" };
    const member = fleet.world.daemons.find(({ name }) => name === node);
    return operator.silence({ line: `ack ${scope}`, member, scope, effects: ["reminders"] });
  },
  "accept": (operator) => {
    const scope = operator.random.pick(CHECKS);
    const member = operator.random.chance(0.5) ? operator.member() : undefined;
    const effects: Effect[] = [...SILENCED, "results", "removes"];
    return operator.silence({ line: `accept ${scope}`, member, scope, effects });
  },
  "check -drain": rollOutCheck,
  "run -drain": (operator) => rollOut(operator, "run", {}, " true"),
  "copy -drain": (operator) => rollOut(operator, "copy", {}, " motd /srv/motd"),
  "copy -max-size": (operator) =>
    rollOut(operator, "copy -max-size 5M", {}, " /release /srv/app.tgz"),
  "copy -delete": (operator) => {
    for (const { machine } of operator.fleet.members) machine.folders.put("/srv/site/stray", "");
    return rollOut(operator, "copy -delete", {}, " /site /srv/site");
  },
  "reboot -drain": (operator) => rollOut(operator, "reboot -boot-timeout 30s"),
  "patch -drain": (operator) => {
    for (const member of operator.fleet.members) member.break("updates");
    return rollOut(operator, "patch -kill-after 10s");
  },
  "pause": (operator) => control(operator, "pause"),
  "resume": (operator) => control(operator, "pause", "resume"),
  "cancel": (operator) => control(operator, "cancel"),
  "forget": async (operator) => {
    const { fleet, random } = operator;
    const [member] = [...fleet.members].filter((each) => fleet.isDown(each));
    // A network that loses packets counts as one outage of each member.
    const ofAll = Number(fleet.world.network.quality.loss > 0);
    const isWell = ({ name }: WorldDaemon) =>
      fleet.evidence.outages.filter((each) => each.node === name && each.untilMs === undefined)
        .length <= ofAll;
    const well = fleet.world.running.filter(isWell);
    if (member === undefined || well.length === 0) return;
    if (await fleet.forget(member, random.pick(well))) operator.onCommand(["forget"]);
  },
  "status": (operator) => operator.gcheck("status"),
  "history": (operator) => operator.gcheck("history"),
  "notify test": (operator) => operator.gcheck("notify test"),
  "secret set": ({ secrets }) => secrets.set("set"),
  "secret list": ({ secrets }) => secrets.list(),
  "secret remove": ({ secrets }) => secrets.remove(),
};

/** The commands that neither change nor read schedules and holds in a way of their own. */
export const UNRELATED: readonly string[] = [
  ...[
    "results",
    "deployments",
    "fetch",
    "schedule export",
    "ui",
    "list-members",
    "facts",
    "render",
  ],
  ...["add", "validate", "local-check", "convert", "keygen", "completion", "help", "version"],
  // It only saves settings on the laptop.
  "connect",
  // These have a model of their own, in `deploy_model`.
  ...["plan", "deploy", "rollback"],
  // To a schedule it is a `secret set`.
  ...["secret rollback", "secret send"],
  // They only configure the notifier, as a reload does.
  ...["notify set", "notify list", "notify remove"],
  // The faults shut down and start the members.
  ...["init", "join-token", "join", "leave"],
  ...["token create", "token list", "token revoke"],
  ...["keys install", "keys use", "keys remove", "keys list"],
  // It changes no entry, and these members require no signatures.
  ...["keys sign"],
  // It has a model of its own, `key_list_model.ts`.
  "keys trust",
];

/** Adds the first versions of both schedules. */
export async function addSchedules(operator: Operator): Promise<void> {
  await operator.member().addSchedule("base", flagsOf(BASE.flags), BASE.checks);
  await addWeb(operator);
}

function flagsOf(settings: object): string {
  return Object.entries(settings).map(([name, value]) => `-${name} ${value}`).join(" ");
}

/** Settings and checks for `web`. */
function nextVersion({ random }: Operator): { settings: object; file: object } {
  const every = random.pick(["5s", "7s", "10s"]);
  return {
    settings: { every, "target": "role=web", "alert-after": random.pick([1, 2, 2]) },
    file: { ...check("app"), ...check("db"), ...(random.chance(0.5) && check("extra")) },
  };
}

function addWeb(operator: Operator, flags = "", more = {}): Promise<void> {
  const { settings, file: checks } = nextVersion(operator);
  const file = { ...checks, ...more };
  return define(operator, `schedule add web -file web.json -reset ${flagsOf(settings)}${flags}`, {
    file,
  });
}

async function define(operator: Operator, line: string, files: object): Promise<void> {
  mayChangeVersion(operator);
  const { status, stdout } = await operator.gcheck(line, files);
  if (status === 0 && !stdout.includes("unchanged")) operator.holds.close("removal");
}

function mayChangeVersion(operator: Operator): void {
  for (const check of ["web/extra", "web/conf"]) operator.mayRemove("version", check);
}

function removeWeb(operator: Operator, line: string, files: object = {}): Promise<unknown> {
  operator.holds.doubt("pause");
  operator.mayRemove("removal", "web");
  return operator.gcheck(line, files);
}

function endMaintenance(operator: Operator, { name }: WorldDaemon): Promise<unknown> {
  return operator.release(`maintenance ${name}`, `maintenance end -nodes ${name}`);
}

/** Sends a roll-out with drains to two members. Resolves with its id, unless it is refused. */
async function rollOut(operator: Operator, head: string, file = {}, tail = ""): Promise<string> {
  const nodes = sample([...operator.fleet.members], 2, operator.random).map(({ name }) => name);
  operator.mayDrain(nodes);
  const { stdout } = await operator.gcheck(`${head} ${GUARD} -nodes ${nodes}${tail}`, { file });
  return stdout.trim();
}

function rollOutCheck(operator: Operator): Promise<string> {
  const name = operator.newName("batch");
  for (const member of operator.fleet.members) member.break(name);
  return rollOut(operator, "check -file batch.json", repaired(name, BRIEF));
}

/** Runs commands on a new roll-out. */
async function control(operator: Operator, ...commands: string[]): Promise<void> {
  const id = await rollOutCheck(operator);
  for (const command of id === "" ? [] : commands) {
    await operator.fleet.world.pass(operator.random.below(3_000));
    await operator.gcheck(`${command} ${id}`);
  }
}
