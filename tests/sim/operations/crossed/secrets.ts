/**
 * The secrets of the crossed simulation. Each value is marked, and must never be found on a member that
 * its target has not covered: not in a file, the journal, a log or the audit log.
 * @module
 */
import { assertEquals } from "@std/assert";
import { sample } from "../../../../lib/gossip/batches/sample.ts";
import type { CommandResult } from "../../simulator/gcheck.ts";
import type { Operator } from "./operator.ts";

const NAMES = ["db", "tls"];

/** The values that an operator has sent. */
export class MarkedSecrets {
  readonly #operator: Operator;
  /** By value: the members that its target can cover. */
  readonly #covered = new Map<string, readonly string[]>();

  constructor(operator: Operator) {
    this.#operator = operator;
  }

  /** Sets a new value for a few members, by `secret set` or by a fleet file. */
  async set(how: "set" | "apply"): Promise<void> {
    const { fleet, random } = this.#operator;
    const name = random.pick(NAMES);
    const value = `${this.#operator.newName("marked-value-")}.`;
    const nodes = sample([...fleet.members], 1 + random.below(3), random).map(({ name }) => name);
    // The operator takes this tag away and gives it back.
    const target = random.chance(0.5) ? "role=web" : undefined;
    this.#covered.set(value, nodes);
    const bytes = new TextEncoder().encode(value);
    const context = { readInput: () => Promise.resolve({ bytes }), variable: () => value };
    const input = { secrets: { [name]: { nodes, target, env: "VALUE" } } };
    const line = how === "apply"
      ? "apply secrets.json"
      : `secret set ${name} -nodes ${nodes}${target ? ` -target ${target}` : ""}`;
    this.#review(await this.#operator.gcheck(line, { input, context }));
  }

  async list(): Promise<void> {
    this.#review(await this.#operator.gcheck("secret list -output json"));
  }

  async remove(): Promise<void> {
    const line = `secret remove ${this.#operator.random.pick(NAMES)} -force`;
    this.#review(await this.#operator.gcheck(line));
  }

  /** Raises an error if a value is anywhere but in the files of the secrets of its members. */
  judge(): void {
    const leaks = this.#operator.fleet.world.daemons.flatMap((daemon) => {
      const [kept, rest] = [[...daemon.secretFiles.values()].join(), daemon.dumpState()];
      return [...this.#covered].filter(([value, nodes]) =>
        rest.includes(value) || (kept.includes(value) && !nodes.includes(daemon.name))
      ).map(([value]) => `${daemon.name} has ${value}`);
    });
    assertEquals(leaks, []);
  }

  #review({ stdout, stderr }: CommandResult): void {
    assertEquals([...this.#covered.keys()].filter((it) => (stdout + stderr).includes(it)), []);
    this.judge();
  }
}
