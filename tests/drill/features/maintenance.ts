/**
 * Maintenance of one member in each round, which lasts into the faults and then runs out.
 * @module
 */
import { statSync } from "node:fs";
import { sample } from "../../../lib/gossip/batches/sample.ts";
import type { Feature } from "../feature.ts";
import type { Failure } from "../judge/evidence.ts";
import { Truth } from "../judge/truth.ts";
import type { Lab } from "../lab.ts";
import type { Member } from "../member.ts";
import { loggedAction } from "./action_log.ts";
import { PORT } from "./http.ts";
import { addSchedule, signed } from "./trust.ts";

/** Each round takes the next one, so that none is flapping. */
const CHECKS = Array.from({ length: 12 }, (_, index) => `part_${index}`);
/** No longer than the faults, so that it does not delay the calm. */
const FOR_MS = 15_000;

/** A failure that began in maintenance. */
interface Held {
  readonly member: Member;
  readonly name: string;
  readonly failure: Failure;
  /** The earliest end of the maintenance. */
  readonly endMs: number;
  /** Whether all members, and so all senders, have confirmed the maintenance. */
  readonly isKnown: boolean;
}

/**
 * A check breaks on a member in maintenance. Until the end, the member answers 503, and the check is
 * neither told nor repaired. At the calm, the judge demands the repair, and the member is in use again.
 */
export function maintenance(lab: Lab): Feature {
  const all: Held[] = [];
  const wrong = new Set<string>();
  const health = async ({ host }: Member, path: string) => {
    const signal = AbortSignal.timeout(5000);
    const response = await fetch(`http://${host.address}:${PORT}/${path}`, { signal });
    await response.body?.cancel();
    return response.status;
  };
  const present = () => {
    const truth = new Truth(lab.evidence);
    return lab.running.filter(({ name }) => truth.absence(name, Date.now()) === undefined);
  };
  const watch = async ({ member, name, failure, endMs }: Held) => {
    const file = statSync(member.file(name), { throwIfNoEntry: false });
    if (file) failure.untilMs ??= file.mtimeMs;
    if (file && file.mtimeMs < endMs) wrong.add(`${member.name} repaired ${name} in maintenance`);
    if (Date.now() >= endMs || !member.isUp) return;
    // Amid faults any request may fail.
    const status = await health(member, "readyz").catch(() => 503);
    if (status !== 503 && Date.now() < endMs) wrong.add(`${member.name} is ready in maintenance`);
  };
  return {
    prepare() {
      lab.provisions.push((member) => {
        for (const name of CHECKS) Deno.writeTextFileSync(member.file(name), "");
      });
      lab.evidence.bounds.push({ schedule: "depot", maxRepairs: 1000, windowMs: 3_600_000 });
      setInterval(() => all.forEach(watch), 500);
    },
    async start() {
      const checks = CHECKS.map((name) => {
        const path = lab.path("host", name);
        const action = loggedAction(lab, "repair", `depot/${name}`, `touch '${path}'`);
        return [name, { type: "file_exists", path, action }];
      });
      await addSchedule(lab, "depot", "-every 3s -max-repairs 1000", Object.fromEntries(checks));
      for (const step of ["start", "end"]) {
        await lab.members[1]!.gcheck(signed(lab, "maintenance", step));
      }
    },
    async disturb(round, random) {
      const [member] = sample(present(), 1, random);
      if (member === undefined) return;
      const name = CHECKS[round % CHECKS.length]!;
      const endMs = Date.now() + FOR_MS;
      const start = signed(lab, "maintenance", "start", "-for", `${FOR_MS}ms`);
      const isKnown = /on (\d+) of \1 members/.test(await member.gcheck(start, [0, 3]));
      lab.note(`${member.name} is in maintenance, and depot/${name} breaks on it`);
      const failure = member.fails({ check: `depot/${name}`, critical: true, repairable: true });
      Deno.removeSync(member.file(name));
      all.push({ member, name, failure, endMs, isKnown });
    },
    async lacks() {
      const told = all.filter(({ failure: { check, node, fromMs }, endMs, isKnown }) =>
        isKnown &&
        lab.evidence.notices.some(({ about, nodes, atMs }) =>
          about === check && nodes.includes(node) && atMs > fromMs && atMs < endMs
        )
      ).map(({ failure }) => `${failure.check} was told in the maintenance of ${failure.node}`);
      const drained = await Promise.all(
        present().map(async (member) =>
          await health(member, "healthz/depot").catch(() => 0) === 200
            ? []
            : [`${member.name} is not in use again`]
        ),
      );
      return [...wrong, ...told, ...drained.flat()];
    },
  };
}
