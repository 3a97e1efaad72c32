/**
 * The faults of the crossed simulation. A new one is an entry in `FAULTS`.
 * @module
 */
import type { WorldDaemon } from "../../simulator/daemons.ts";
import { type Fleet, WORDY } from "./fleet.ts";

/** Ends a fault. */
export type Lift = () => unknown;

/** Where a fault strikes. No other fault of the round has the same member. */
export interface Target {
  readonly fleet: Fleet;
  readonly member: WorldDaemon;
  /** Each puts back a state of the member: that of the start, or of the start of a round. */
  readonly backups: readonly (() => void)[];
}

/** Something that goes wrong for a while. It records the outages that it causes. */
export interface Fault {
  /** What it strikes: a round has several of a `member`, and at most one of the others. */
  readonly of: "member" | "receivers" | "network";
  /** Whether it may outlast the calm, so that the cluster must be right in spite of it. */
  readonly mayLast?: true;
  /** Whether it needs the other voters to recover, so that no fault of its round may last. */
  readonly losesState?: true;
  inject(target: Target): Lift | Promise<Lift>;
}

/** The least that IPv4 and IPv6 must carry, without the headers. */
const PACKET_LIMITS = [548, 1_232];
const CLOCK_ERRORS_MS = [60_000, 3 * 3_600_000, 200 * 24 * 3_600_000];
/** Allowance "restored voter": a restore outlasts the repairs that the member has granted as a voter. */
const RESTORE_MS = 5_000;

/** All faults by name. */
export const FAULTS: Readonly<Record<string, Fault>> = {
  "kill": { of: "member", mayLast: true, inject: (target) => switchOff(target, "kill") },
  "power cut": { of: "member", mayLast: true, inject: (target) => switchOff(target, "cutPower") },
  "shutdown": { of: "member", inject: (target) => switchOff(target, "shutDown") },
  "death as it sends": { of: "member", inject: killSender },
  "crash loop": { of: "member", mayLast: true, inject: crashLoop },
  "SIGSTOP": { of: "member", inject: freeze },
  "full disk": { of: "member", mayLast: true, inject: fillDisk },
  "restored state": { of: "member", losesState: true, inject: restore },
  "wrong clock": { of: "member", inject: setClock },
  "lost large packets": { of: "member", mayLast: true, inject: narrow },
  "partition": { of: "member", inject: (target) => cutOff(target, false) },
  "unplugged": { of: "member", inject: (target) => cutOff(target, true) },
  "lost packets": { of: "network", inject: lose },
  "receiver down": { of: "receivers", inject: (target) => answer(target, 503) },
  "receiver refuses": { of: "receivers", inject: (target) => answer(target, 400) },
};

async function switchOff(
  { fleet, member }: Target,
  how: "kill" | "cutPower" | "shutDown",
): Promise<Lift> {
  await fleet.end(member, how);
  return () => fleet.start(member);
}

/** The receiver has the message, and the sender never gets the answer. */
function killSender({ fleet, member }: Target): Lift {
  const { web } = fleet.world;
  fleet.note(`${member.name} will die as it sends`);
  web.onNotified = (sender) => {
    if (sender === member.name && member.host.running) void fleet.end(member, "kill");
  };
  return () => {
    web.onNotified = () => {};
    return fleet.start(member);
  };
}

function crashLoop({ fleet, member }: Target): Lift {
  fleet.note(`${member.name} dies in every run`);
  const end = fleet.outage(member, { kind: "loop" });
  fleet.onChecked = (daemon) => {
    if (daemon === member && member.host.running) fleet.restart(member, 2_000);
  };
  return () => {
    fleet.note(`${member.name} no longer dies`);
    fleet.onChecked = () => {};
    end();
  };
}

function freeze({ fleet, member }: Target): Lift {
  const ms = 5_000 + fleet.world.random.below(20_000);
  fleet.note(`stop ${member.name} for ${ms} ms`);
  fleet.later(ms, fleet.outage(member, { kind: "cut" }));
  member.host.pause(ms);
  return () => {};
}

/** A check finds that the disk is full, and the daemon may restart on it. */
function fillDisk({ fleet, member }: Target): Lift {
  const { random } = fleet.world;
  fleet.note(`fill the disk of ${member.name}`);
  const end = fleet.outage(member, { kind: "full" });
  member.disk.isFull = true;
  fleet.break(member, "base/space");
  const restarts = random.chance(0.75);
  const cancel = fleet.later(
    25_000 + random.below(10_000),
    () => restarts && fleet.restart(member, 1_000),
  );
  return () => {
    fleet.note(`the disk of ${member.name} has room`);
    cancel();
    member.disk.isFull = false;
    fleet.fix(member, "base/space");
    end();
  };
}

function restore({ fleet, member, backups }: Target): Lift {
  const { random } = fleet.world;
  fleet.later(random.below(20_000), () => {
    if (fleet.isDown(member)) return;
    const index = random.below(backups.length);
    member.cutPower();
    fleet.restart(member, RESTORE_MS);
    fleet.note(`restore ${member.name} from backup ${index + 1}`);
    backups[index]!();
  });
  return () => {};
}

function setClock({ fleet, member }: Target): Lift {
  const { random } = fleet.world;
  fleet.setClock(member, (2 * random.next() - 1) * random.pick(CLOCK_ERRORS_MS));
  return () => fleet.setClock(member, 0);
}

/** Several checks fail behind the tunnel, so that the summary of the member grows. */
function narrow({ fleet, member }: Target): Lift {
  const { network, random, daemons } = fleet.world;
  const others = daemons.filter((each) => each !== member).map(({ host }) => host.address);
  const maxBytes = random.pick(PACKET_LIMITS);
  fleet.note(`lose packets of ${member.name} above ${maxBytes} bytes`);
  const end = fleet.outage(member, { kind: "narrow" });
  network.limitPackets(member.host.address, others, maxBytes);
  for (const name of WORDY) fleet.break(member, `base/${name}`);
  return () => {
    fleet.note(`all packets of ${member.name} pass`);
    network.limitPackets(member.host.address, others, Infinity);
    for (const name of WORDY) fleet.fix(member, `base/${name}`);
    end();
  };
}

/** All cuts end together, with the round. */
function cutOff({ fleet, member }: Target, isIsolated: boolean): Lift {
  const { world } = fleet;
  fleet.note(`cut off ${member.name} from ${isIsolated ? "all" : "the other members"}`);
  const end = fleet.outage(member, { kind: "cut", isIsolated });
  world.partition([member]);
  if (isIsolated) world.web.reachable = (from) => from !== member.name;
  return () => {
    fleet.note(`connect ${member.name}`);
    world.heal();
    if (isIsolated) world.web.reachable = () => true;
    end();
  };
}

function lose({ fleet }: Target): Lift {
  fleet.lose(0.2 * fleet.world.random.next());
  return () => fleet.heal();
}

function answer({ fleet }: Target, status: number): Lift {
  const { web } = fleet.world;
  const { respond } = web;
  fleet.note(`the receivers answer with ${status}`);
  const end = fleet.refusal();
  web.respond = () => ({ status });
  return () => {
    fleet.note("the receivers accept again");
    web.respond = respond;
    end();
  };
}
