/**
 * Schedules, tokens and silences that a trial adds and removes, and that must never return.
 * @module
 */
import { assert } from "@std/assert";
import {
  type NamedToken,
  parseNamedToken,
} from "../../lib/operations/security/tokens/named_token.ts";
import { repaired, type WorldDaemon } from "./simulator/daemons.ts";
import type { Trial } from "./trial.ts";

/** A schedule, its check and a token with one name, and a silence of all of `base`. */
interface Things {
  readonly name: string;
  readonly token: NamedToken;
  readonly silence: string;
}

/** The things of one trial. */
export class Removals {
  readonly #trial: Trial;
  #present: Things | undefined;
  /** All members have learned of their removal. */
  readonly #removed: Things[] = [];
  /** The daemons that have known of all removals, and have kept their state since. */
  #informed = new Set<WorldDaemon>();

  constructor(trial: Trial) {
    this.#trial = trial;
  }

  /** Adds the next things, and gives them the time to reach all members. */
  async add(): Promise<void> {
    const name = `old${this.#removed.length}`;
    await this.#command(`schedule add ${name} -every 20s -file checks.json`, repaired(name));
    const token = await this.#command(`token create ${name} -role admin`);
    const silence = await this.#command("silence add -for 24h -schedule base -output json");
    this.#present = {
      name,
      token: parseNamedToken(token.trim())!,
      silence: JSON.parse(silence).id,
    };
    await this.#trial.world.pass(1_000);
  }

  /** Removes them amid the present faults, which `recover` ends, and waits until all members know. */
  async remove(recover: () => Promise<void>): Promise<void> {
    const { world } = this.#trial;
    const things = this.#present!;
    const { name, silence } = things;
    const lines = [`schedule remove ${name}`, `token revoke ${name}`, `silence remove ${silence}`];
    for (const line of lines) await this.#command(line, {}, recover);
    await recover();
    this.#removed.push(things);
    for (const endMs = world.nowMs + 180_000; this.returned().length > 0; await world.pass(1_000)) {
      assert(world.nowMs < endMs, this.returned().join("\n"));
    }
    this.#informed = new Set(world.running);
    for (const daemon of world.running) this.tempt(daemon);
  }

  /** Breaks the checks of the removed schedules on a machine, so that they would repair it. */
  tempt(daemon: WorldDaemon): void {
    daemon.break(...this.#removed.map(({ name }) => name));
  }

  /** Allowance "outdated member": a daemon may hold removed things, and run their checks, until it reaches the others. */
  doubt(daemon: WorldDaemon): void {
    const { evidence, world: { nowMs } } = this.#trial;
    this.#informed.delete(daemon);
    for (const { name } of this.#removed) {
      const episode = { node: daemon.name, fromMs: nowMs, untilMs: nowMs + 1 };
      evidence.failures.push({ ...episode, check: `${name}/${name}`, critical: true });
      evidence.holds.push({ node: daemon.name, fromMs: nowMs, scope: name, effects: ["removes"] });
    }
  }

  /** Asserts that a daemon accepts no revoked token. */
  async tryTokens(daemon: WorldDaemon): Promise<void> {
    for (const { name, token } of this.#removed) {
      const { stdout } = await daemon.gcheck("list-members", { token });
      assert(stdout === "", `${daemon.name} accepts the revoked token ${name}`);
    }
  }

  /** Asserts that no removed thing has returned to a daemon that knew of its removal. */
  assertGone(): void {
    const returned = this.returned(
      this.#trial.world.running.filter((it) => this.#informed.has(it)),
    );
    assert(returned.length === 0, returned.join("\n"));
  }

  /** One line for each removed thing that one of these daemons holds. */
  returned(daemons: readonly WorldDaemon[] = this.#trial.world.running): string[] {
    return daemons.flatMap(({ name: node, daemon: { schedules, tokens, silences } }) =>
      this.#removed.flatMap(({ name, silence }) =>
        Object.entries({
          schedule: schedules.list().some((each) => each.name === name),
          token: tokens.list().some((each) => each.name === name),
          silence: silences.list().some(({ id }) => id === silence),
        }).filter(([, holds]) => holds).map(([kind]) => `${node} has the removed ${kind} ${name}`)
      )
    );
  }

  /** One line for each repair of a removed schedule. */
  repairs(): string[] {
    return this.#trial.world.repairs
      .filter(({ check }) => this.#removed.some(({ name }) => name === check))
      .map(({ node, check, startMs }) => `${check} on ${node} at ${Math.round(startMs / 1_000)} s`);
  }

  /** Runs a command on any member, with its clock. Allowance "refused command": it is repeated after `recover`. */
  async #command(line: string, file: object = {}, recover?: () => Promise<void>): Promise<string> {
    const { world } = this.#trial;
    if (world.running.length === 0) await recover?.();
    for (let attempt = 0;; attempt++) {
      const at = world.random.pick(world.running);
      const { stdout, stderr } = await at.gcheck(line, { file, clock: at.host.clock });
      this.#trial.note(`${line} at ${at.name}${stdout === "" ? `: ${stderr.trim()}` : ""}`);
      if (stdout !== "") return stdout;
      assert(recover && attempt < 10, `${line} at ${at.name}: ${stderr}`);
      await recover();
      await world.pass(10_000);
    }
  }
}
