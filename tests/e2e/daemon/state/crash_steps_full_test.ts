/** Nodes that crash at every step of a batch. */
import { assert } from "@std/assert";
import { join } from "@std/path";
import { UnreachableError } from "../../../../lib/base/errors.ts";
import { print } from "../../../../scripts/print.ts";
import { CrashCluster } from "../../../support/faults/crash_cluster.ts";
import type { CrashNode } from "../../../support/faults/crash_node.ts";
import { CRASH_EVENTS, type CrashPoint } from "../../../support/faults/crash_points.ts";
import { missingForPreload } from "../../../support/faults/fault_preload.ts";
import { eventually } from "../../../support/process.ts";

const NAMES = ["a", "b", "c"];
const CHECKS = { actions: 2, actionMs: 30 };
/** More steps than a batch has on any node. */
const MAX_STEPS = 60;

/** The role of the node that is killed, and the steps that must be among those at which it is. */
interface Role {
  readonly name: string;
  readonly origin: string;
  readonly targets: readonly string[];
  readonly moments: Readonly<Record<string, RegExp>>;
}

const RUNNER_MOMENTS = {
  "journalled as received": /INTO batch.*INTO run/,
  "action's start journalled": /INTO started_action/,
  "on the disk": /^flush$/,
  "action started": /start of the action/,
  "action's end journalled": /INTO ended_check/,
  "result in the outbox": /INTO outcome/,
  "result acknowledged": /UPDATE outcome SET settled/,
};
const ORIGIN_MOMENTS = {
  "issued": /INTO batch.*INTO collection/,
  "on the disk": /^flush$/,
  "a result collected": /INTO collected SELECT/,
};

const ROLES: readonly Role[] = [
  { name: "the runner", origin: "a", targets: ["b"], moments: RUNNER_MOMENTS },
  { name: "the origin", origin: "b", targets: ["a", "c"], moments: ORIGIN_MOMENTS },
  {
    name: "a node that is both",
    origin: "b",
    targets: NAMES,
    moments: { ...RUNNER_MOMENTS, ...ORIGIN_MOMENTS },
  },
];

const missing = missingForPreload();
const ignore = missing !== undefined;
const because = ignore ? ` (skipped, this test needs ${missing})` : "";

for (const role of ROLES) {
  const name = `${role.name} dies before and after each durable step of a batch's life${because}`;
  Deno.test({ name, ignore }, async () => {
    await using cluster = new CrashCluster(NAMES);
    await cluster.start();
    for (const side of ["before", "after"] as const) {
      const deaths = new Deaths({ cluster, role, side });
      await cluster.describing(() => deaths.where, () => deaths.all());
      print(`    ${deaths.seen.length} deaths, each ${side} a step`);
    }
    cluster.assertSound();
  });
}

/** A batch that was sent. Its sender may have crashed before it learned the id. */
interface Sent {
  readonly id: string | undefined;
  readonly known: ReadonlySet<string>;
}

/** Kills the node `b` at each step of a batch, with a new batch for each kill. */
class Deaths {
  readonly #cluster: CrashCluster;
  readonly #role: Role;
  readonly #victim: CrashNode;
  readonly #origin: CrashNode;
  #point: CrashPoint;
  #last: Sent | undefined;
  /** The steps at which it was killed: what each of them wrote. */
  readonly seen: string[] = [];

  constructor(options: { cluster: CrashCluster; role: Role; side: CrashPoint["side"] }) {
    this.#cluster = options.cluster;
    this.#role = options.role;
    this.#point = { side: options.side, step: 1 };
    this.#victim = options.cluster.node(1);
    this.#origin = options.cluster.nodes.find(({ name }) => name === options.role.origin) ??
      this.#victim;
  }

  get where(): string {
    return `${this.#role.name} dies ${this.#point.side} step ${this.#point.step}`;
  }

  /** Kills it at each step by number, then at the moments that were missed. */
  async all(): Promise<void> {
    while (await this.#dies()) {
      const step = this.seen.length + 1;
      if (step > MAX_STEPS) throw new Error(`over ${MAX_STEPS} steps: ${this.seen.join("; ")}`);
      this.#point = { ...this.#point, step };
    }
    // Steps that run concurrently come in any order, and one commit may hold several of them: the
    // same number is not the same step each time.
    for (const [name, pattern] of Object.entries(this.#role.moments)) {
      if (this.seen.some((what) => pattern.test(what))) continue;
      this.#point = { ...this.#point, step: pattern.source };
      assert(await this.#dies(), `${this.where}, "${name}": it survived`);
    }
    await this.#restart();
  }

  /** Sends a batch to a node that is killed at the current point. Returns whether it was. */
  async #dies(): Promise<boolean> {
    await this.#restart(this.#point);
    this.#last = await this.#send();
    const what = await this.#deathOf(this.#last);
    if (what !== undefined) this.seen.push(what);
    return what !== undefined;
  }

  get #marker(): string {
    return join(this.#cluster.directory, "marker");
  }

  /** Starts the node again and waits for the results of the last batch. */
  async #restart(point?: CrashPoint): Promise<void> {
    await this.#victim.kill();
    await Deno.remove(this.#marker).catch(() => {});
    const peers = this.#cluster.nodes.filter((node) => node !== this.#victim);
    const plan = point && { marker: this.#marker, point };
    await this.#victim.start({ peers, ...(plan && { plan }) });
    await this.#cluster.together();
    if (this.#last !== undefined) await this.#settle(this.#last);
  }

  async #send(): Promise<Sent> {
    const known = new Set(await this.#origin.client.batches());
    Deno.writeTextFileSync(this.#marker, "");
    const checks = this.#cluster.ledger.checks(CHECKS);
    const target = { nodes: this.#role.targets };
    try {
      return { known, id: await this.#origin.client.send({ checks, target }) };
    } catch (error) {
      if (this.#origin !== this.#victim) throw error;
      return { known, id: undefined };
    }
  }

  /** Waits until the node is dead and returns its last step; `undefined` if it survived the batch. */
  async #deathOf(sent: Sent): Promise<string | undefined> {
    const { life } = this.#victim;
    const over = new AbortController();
    void life.status.then(() => over.abort());
    await eventually(async () => {
      if (!over.signal.aborted) await this.#assertSurvived(sent);
    }, { intervalMs: 20 });
    if (!over.signal.aborted) {
      try {
        await this.#settle(sent);
        return undefined;
      } catch (error) {
        // The last step is written after the results are there, so the node may die only now.
        if (!(error instanceof UnreachableError)) throw error;
        await eventually(() => assert(over.signal.aborted, error.message), { timeoutMs: 10_000 });
      }
    }
    await this.#victim.ended();
    const dying = life.events.all.find(({ event }) => event === CRASH_EVENTS.dying);
    assert(dying !== undefined, `${this.where}: it ended without being killed`);
    return String(dying.fields["what"]);
  }

  /** Asserts that the batch has no step left at the node. */
  async #assertSurvived({ id }: Sent): Promise<void> {
    const { targets, moments } = this.#role;
    const { steps } = this.#victim;
    for (const [name, pattern] of Object.entries(moments)) {
      assert(steps.some((what) => pattern.test(what)), `${this.where}: it never reached "${name}"`);
    }
    const progress = await this.#origin.client.results(id ?? "");
    const open = targets.filter((name) => progress?.get(name)?.state !== "done");
    assert(open.length === 0, `${this.where}: ${open.join(", ")} have no results`);
  }

  async #settle(sent: Sent): Promise<void> {
    const issued = await this.#origin.client.batches();
    const id = sent.id ?? issued.find((one) => !sent.known.has(one));
    // The origin crashed before it accepted the batch.
    if (id === undefined) return;
    await this.#cluster.settled(id, { origin: this.#origin, names: this.#role.targets });
  }
}
