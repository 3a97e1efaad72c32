/**
 * The faults of a drill. A new one is a function and a line in `FAULTS`.
 * @module
 */
import { statSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { sample } from "../../lib/gossip/batches/sample.ts";
import type { SeededRandom } from "../sim/simulator/time.ts";
import { eventually } from "../support/process.ts";
import { loggedAction } from "./features/action_log.ts";
import { signed } from "./features/trust.ts";
import type { Lab } from "./lab.ts";
import type { Member } from "./member.ts";
import { REFUSING } from "./receivers/receiver.ts";

/** Ends a fault. */
export type Lift = () => void | Promise<void>;

/** Where a fault strikes. No other fault of the round has the same member. */
interface Target {
  readonly lab: Lab;
  readonly member: Member;
  readonly random: SeededRandom;
}

/** Something that goes wrong for a while. It records the outages that it causes. */
export interface Fault {
  inject(target: Target): Lift | Promise<Lift>;
  /** It is lifted only after the next calm. */
  readonly lasts?: boolean;
  readonly prefersOldest?: boolean;
}

const SIGNALS = ["SIGTERM", "SIGKILL"] as const;

/** All faults. Only one outlasts a calm, so that a majority of the voters is up then. */
export const FAULTS: readonly Fault[] = [
  { inject: (target) => switchOff(target, target.random.pick(SIGNALS)), lasts: true },
  { inject: (target) => switchOff(target, "SIGKILL") },
  { inject: reboot },
  { inject: crashLoop },
  { inject: freeze },
  { inject: unplug },
  { inject: partition },
  { inject: fillDisk },
  { inject: refuseNotifications },
  { inject: cutOffReceivers },
  { inject: stopNameServer },
  { inject: replace, prefersOldest: true },
];

/** An attempt to send a notification ends after 10 s. */
const ATTEMPT_OVER_MS = 13_000;

async function switchOff({ lab, member }: Target, signal: "SIGKILL" | "SIGTERM"): Promise<Lift> {
  lab.note(`${member.name} gets ${signal}`);
  const end = member.outage("down");
  await member.stop(signal);
  return () => {
    lab.note(`${member.name} is started`);
    member.start();
    end();
  };
}

/**
 * `gcheck reboot` with a command that only asks the drill for a reboot: SIGTERM, and a start with a new
 * boot id. The member leads its own roll-out, since any other may have a fault.
 */
async function reboot({ lab, member }: Target): Promise<Lift> {
  const name = `reboot-${Date.now()}`;
  const command = loggedAction(lab, "batch", name, `touch '${lab.path("host", name)}'`);
  const line = signed(lab, "reboot", "-nodes", member.name, "-no-wait", "-command", command);
  const batch = (await member.gcheck(line, [0, 3])).trim();
  await eventually(() => statSync(member.file(name)), { timeoutMs: 180_000 });
  lab.note(`${member.name} reboots`);
  const end = member.outage("down");
  await member.stop("SIGTERM");
  return async () => {
    await member.newBoot();
    lab.note(`${member.name} has booted`);
    member.start();
    end();
    await member.gcheck(["results", batch]);
  };
}

/** The kills hit the daemon at work, and in its start. */
async function crashLoop({ lab, member, random }: Target): Promise<Lift> {
  lab.note(`${member.name} is killed and started three times`);
  const end = member.outage("restart");
  for (let count = 0; count < 3; count++) {
    if (count > 0) await sleep(random.below(2000));
    await member.stop("SIGKILL");
    member.start();
  }
  return end;
}

function freeze({ lab, member }: Target): Lift {
  lab.note(`${member.name} gets SIGSTOP`);
  const end = member.outage("cut");
  member.signal("SIGSTOP");
  return () => {
    lab.note(`${member.name} gets SIGCONT`);
    member.signal("SIGCONT");
    end();
  };
}

function unplug({ lab, member }: Target): Promise<Lift> {
  return separate(lab, [member], { alsoReceivers: true });
}

function partition({ lab, random }: Target): Promise<Lift> {
  return separate(lab, sample(lab.members, 2, random), { alsoReceivers: false });
}

async function separate(
  lab: Lab,
  side: readonly Member[],
  { alsoReceivers }: { alsoReceivers: boolean },
): Promise<Lift> {
  const cut = { side: side.map(({ name }) => name), isIsolated: alsoReceivers };
  const names = cut.side.join(", ");
  lab.note(`cut off from ${alsoReceivers ? "all" : "the other members"}: ${names}`);
  const hosts = side.map(({ host }) => host);
  const others = lab.network.hosts
    .filter((host) => !hosts.includes(host) && (alsoReceivers || host !== lab.outside));
  const ends = side.map((member) => member.outage("cut", cut));
  const fix = await lab.cut(hosts, others);
  return async () => {
    lab.note(`connected again: ${names}`);
    await fix();
    for (const end of ends) end();
  };
}

function fillDisk({ lab, member }: Target): Lift {
  lab.note(`the disk of ${member.name} is full`);
  const end = member.outage("full");
  member.disk.fill();
  return () => {
    lab.note(`the disk of ${member.name} has room`);
    member.disk.free();
    end();
  };
}

function refuseNotifications({ lab }: Target): Lift {
  lab.note("the receivers answer with errors");
  const end = lab.refusal();
  const flag = lab.write(REFUSING, "");
  return () => {
    lab.note("the receivers accept again");
    Deno.removeSync(flag);
    end();
  };
}

async function cutOffReceivers({ lab }: Target): Promise<Lift> {
  lab.note("the receivers do not answer");
  const end = lab.refusal();
  const fix = await lab.cut([lab.outside], lab.network.hosts, { protocol: "tcp" });
  return async () => {
    lab.note("the receivers answer again");
    await fix();
    end();
  };
}

/** It stays down until an attempt to send a mail has run into its timeout, if one begins in time. */
function stopNameServer({ lab }: Target): Lift {
  lab.note("the name server does not answer");
  const end = lab.refusal();
  const unanswered = new Map<string, number>();
  lab.names.unanswered = unanswered;
  const lastMs = Date.now() + 45_000;
  return async () => {
    while (Date.now() < (unanswered.get("mail") ?? lastMs) + ATTEMPT_OVER_MS) await sleep(500);
    lab.note("the name server answers again");
    lab.names.unanswered = undefined;
    end();
  };
}

/** The oldest members are the first voters, so these are replaced over time. */
async function replace({ lab, member, random }: Target): Promise<Lift> {
  const signal = random.pick(SIGNALS);
  lab.note(`${member.name} is retired with ${signal}`);
  member.outage("restart");
  await member.stop(signal);
  return async () => {
    await lab.removeMember(member);
    // A member refuses until it sees the retired one as failed or left.
    const forget = () =>
      random.pick(lab.running).gcheck(signed(lab, "forget", member.name), [0, 3]);
    await eventually(forget, { intervalMs: 2000 });
    const fresh = await lab.addMember();
    lab.note(`${member.name} is forgotten, and ${fresh.name} joins`);
  };
}
