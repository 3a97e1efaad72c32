/**
 * A model of `gcheck rollback` over a long history of one schedule: releases, new targets and passwords, failed and
 * interrupted deploys, and hotfixes, while a member is sometimes down. It imports nothing of the product.
 *
 * The operator's idea of the history is a stack of versions. After each command, every member that is up must have
 * the release that this stack gives it.
 *
 * As a program it tries the seeds from the first argument to the second (default: 1 to 100).
 * @module
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { fleetOf, managed, startLab } from "../deploys/deploy_lab.ts";
import { PromiseTally } from "../../promise_tally.ts";
import { trySeeds } from "../../seed_program.ts";
import { check } from "../../simulator/daemons.ts";
import { SeededRandom } from "../../simulator/time.ts";

const TARGETS = ["n0,n1", "n0,n2", "n0,n1,n2"];
/** Allowance "short history": fewer than the versions that a cluster stores. */
const COMMANDS = 9;

const TALLY = new PromiseTally([
  "a rollback restores the previous version",
  "a rollback with -to restores the named version",
  "a rollback keeps a target that was chosen apart from its release",
  "a rollback has the stages of the deploy that it rolls back",
  "a rollback is refused if its goal is unclear",
  "a rollback changes a failing member first",
  "a rollback reaches a member that was down",
  "a failed deploy leaves the old version",
  "a rollback ends an interrupted deploy",
]);

interface Version {
  readonly release: string;
  readonly nodes: string;
  /** Its deployment, and the `-batch-size` of that. Absent after `apply`. */
  readonly id?: string;
  readonly batchSize?: number;
  /** Whether its target was chosen apart from a release. */
  readonly hasOwnTarget?: boolean;
}

/** Plays the history of a seed. Throws with all commands and their output if the model disagrees. */
export async function playHistory(seed: number): Promise<void> {
  using lab = await startLab(3, { isKeyed: true });
  const operator = new Operator(lab, new SeededRandom(`history ${seed}`));
  try {
    await operator.play();
  } catch (cause) {
    throw new Error([...operator.transcript, `WRONG ${cause}`].join("\n"), { cause });
  }
}

class Operator {
  readonly transcript: string[] = [];
  #stack: Version[] = [];
  /** What a plain `rollback` must name in place of changing anything. */
  #refusal: string | undefined;
  /** By member: the release in its file. */
  readonly #expected = new Map<string, string>();
  #count = 0;
  #down: string | undefined;

  constructor(readonly lab, readonly random: SeededRandom) {}

  get #top(): Version {
    return this.#stack.at(-1)!;
  }

  async play(): Promise<void> {
    const { lab, random } = this;
    for (const member of lab.world.daemons) member.break("late");
    lab.files.password = "first-password";
    await this.#deploy({ release: "first", nodes: TARGETS[0] });
    const changes = [
      () => this.#deploy(this.#drawRelease()),
      () => this.#deploy({ ...this.#drawRelease(), nodes: random.pick(TARGETS) }),
      () => this.#retarget(),
      () => this.#retarget(),
      () => this.#changePassword(),
      () => this.#fail(),
      () => this.#interrupt(),
    ];
    for (let index = 0; index < COMMANDS; index++) {
      if (index > 1 && random.chance(0.4)) await this.#rollBack();
      else await random.pick(changes)();
    }
  }

  #drawRelease(): Version {
    return { release: `release-${++this.#count}`, nodes: this.#top.nodes };
  }

  async #deploy(version: Version): Promise<void> {
    const batchSize = this.random.pick([1, 3]);
    this.#edit(version);
    await this.#run(`deploy fleet.json -batch-size ${batchSize}`);
    const [{ id }] = JSON.parse(await this.lab.run("deployments -o json")).deployments;
    this.#stack.push({ ...version, id, batchSize });
    this.#verify();
  }

  /** Repeats no version, since `-to` could then mean either place in the history. */
  async #retarget(): Promise<void> {
    const { release } = this.#top;
    const used = this.#stack.filter((it) => it.release === release);
    if (used.some(({ hasOwnTarget }) => hasOwnTarget)) {
      return await this.#deploy(this.#drawRelease());
    }
    const nodes = this.random.pick(TARGETS.filter((it) => it !== this.#top.nodes));
    await this.#deploy({ release, nodes, hasOwnTarget: true });
  }

  async #changePassword(): Promise<void> {
    this.#edit(this.#top);
    this.lab.files.password = `password-number-${++this.#count}`;
    await this.#run("deploy fleet.json");
    this.#verify("secret rollback");
  }

  async #fail(): Promise<void> {
    this.#edit(this.#drawRelease(), check("late", { after: "conf" }));
    await this.#run("deploy fleet.json", 1);
    this.#verify("-to");
    TALLY.note("a failed deploy leaves the old version");
  }

  async #interrupt(): Promise<void> {
    const interruption = new AbortController();
    const context = { interrupted: interruption.signal };
    this.#edit(this.#drawRelease());
    this.transcript.push("$ an interrupted deploy");
    await this.lab.start("deploy fleet.json -stage-delay 1m", { context });
    await this.lab.world.pass(4_000);
    interruption.abort();
    if (this.random.chance(0.5)) {
      await this.#run("rollback app");
      TALLY.note("a rollback ends an interrupted deploy");
      return this.#verify("-to");
    }
    this.#stack.push(this.#drawRelease());
    this.#edit(this.#top);
    await this.#run("apply fleet.json -wait");
    this.#verify();
  }

  async #rollBack(): Promise<void> {
    const named = this.random.pick(this.#stack);
    const differs = ({ release, nodes }) =>
      release !== this.#top.release || nodes !== this.#top.nodes;
    const isNamed = named.id !== undefined && differs(named) && this.random.chance(0.7);
    const previous = this.#stack.findLastIndex(differs);
    const refusal = this.#refusal ?? (previous < 0 ? "no earlier version" : undefined);
    if (!isNamed && refusal !== undefined) {
      assertStringIncludes(await this.#run("rollback app", 2), refusal);
      TALLY.note("a rollback is refused if its goal is unclear");
      return this.#verify(this.#refusal);
    }
    const before = this.#top;
    const [goal, ...later] = this.#stack.splice(isNamed ? this.#stack.indexOf(named) : previous);
    const kept = goal.release !== before.release && later.findLast((it) => it.hasOwnTarget);
    const isMoved = kept && kept.nodes !== goal.nodes;
    this.#stack.push(isMoved ? { ...goal, nodes: kept.nodes, hasOwnTarget: true } : goal);
    const output = await this.#runDisturbed(
      isNamed ? `rollback -to ${goal.id}` : "rollback app",
      before,
    );
    for (const node of before.nodes.split(",")) {
      assertEquals(
        output.includes(`app no longer runs on ${node};`),
        !this.#top.nodes.includes(node),
      );
    }
    if (later.length === 1 && before.batchSize && !this.#down) {
      assertEquals(output.includes("stage 2 of"), before.batchSize === 1, "the stages differ");
      TALLY.note("a rollback has the stages of the deploy that it rolls back");
    }
    TALLY.note(
      isNamed
        ? "a rollback with -to restores the named version"
        : "a rollback restores the previous version",
    );
    if (isMoved) TALLY.note("a rollback keeps a target that was chosen apart from its release");
    this.#verify();
  }

  /** Runs a rollback while one of its members is failing or down. */
  async #runDisturbed(line: string, before: Version): Promise<string> {
    const { world } = this.lab;
    const member = world.daemons.slice(1)
      .find(({ name }) => before.nodes.includes(name) && this.#top.nodes.includes(name));
    this.#down = this.random.chance(0.25) ? member?.name : undefined;
    if (member === undefined) return await this.#run(line);
    if (this.#down === undefined) {
      member.break("copes");
      const output = await this.#run(line);
      member.fix("copes");
      await this.#run("schedule run app");
      await world.pass(5_000);
      assert(
        /of app: (.*)/.exec(output)![1].includes(member.name),
        "a failing member is not first",
      );
      TALLY.note("a rollback changes a failing member first");
      return output;
    }
    member.kill();
    await world.pass(20_000);
    const output = await this.#run(line, 3);
    await member.start();
    await world.pass(30_000);
    this.#verify();
    TALLY.note("a rollback reaches a member that was down");
    // After an incomplete rollback, the next one has the same goal.
    assertStringIncludes(await this.#run("rollback app"), "-to");
    return output;
  }

  #edit({ release, nodes }: Version, more = {}): void {
    const { files } = this.lab;
    const key = managed("/srv/key", "{{secrets.db}}");
    files["app.json"] = { conf: managed("/srv/conf", release), key, ...check("copes"), ...more };
    files["fleet.json"] = fleetOf({ app: { nodes } }, { db: { nodes: "n*", file: "password" } });
  }

  async #run(line: string, code = 0): Promise<string> {
    const output = await this.lab.run(line, code);
    this.transcript.push(`$ gcheck ${line}`, output);
    return output;
  }

  /** Compares the members with the stack. A member outside the target keeps its file. */
  #verify(refusal?: string): void {
    const { release, nodes } = this.#top;
    this.#refusal = refusal;
    for (const node of nodes.split(",")) this.#expected.set(node, release);
    const expected = this.lab.world.daemons.map(({ name }) => this.#expected.get(name));
    assertEquals(this.lab.texts("/srv/conf"), expected);
    assertEquals(this.lab.texts("/srv/key")[0], this.lab.files.password);
  }
}

if (import.meta.main) await trySeeds((seed) => playHistory(seed).then(() => ({})), 100, TALLY);
