/**
 * A model of `keys trust` on whole daemons. Operators change the list, also two at once and across a partition,
 * while members go down and join. Root on `n0` is in other hands: it forges lists, and replays real ones.
 *
 * The promises are checked on the members' files, and use nothing of `key_list_rules.ts`:
 * 1. A member changes its keys only for a list of this cluster whose signer it trusts at that moment, and gains
 *    only keys of that list.
 * 2. It never takes a list after a later one, and none twice.
 * 3. A member that is up with fewer keys than most others gains none by that command.
 * 4. In the end, each member that trusts the signer of the last list has no other keys than those. It has all of
 *    them, unless it has had fewer keys than another member.
 *
 * As a program it tries the seeds from the first argument to the second (default: 1 to 100).
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { KEY_LISTS } from "../../../../lib/operations/security/key_list.ts";
import { PromiseTally } from "../../promise_tally.ts";
import { trySeeds } from "../../seed_program.ts";
import {
  addMember,
  forgeList,
  KEYS_FILE,
  listTrusted,
  offer,
  onLaptop,
  parseNames,
  startCluster,
} from "./operators.ts";

const OPERATORS = ["ada", "bo", "cy", "di", "ed"];
const STEPS = 14;
const MEMBERS_MAX = 7;

const TALLY = new PromiseTally([
  "1 a member takes the keys of a trusted list",
  "1 a member ignores a forged list",
  "2 a member ignores an old list",
  "3 a member with fewer keys gains none",
  "4 all members end with the last list",
  "4 all members end with one of two concurrent lists",
]);

const keysOf = (daemon) => new Set(listTrusted([daemon])[0].split("+"));
const join = (names) => [...names].sort().join("+");

/** Plays a seed. Rejects with its steps if a promise is broken, and resolves with the number of changed files. */
export async function assertPromises(seed) {
  using world = await startCluster(["ada+bo", "ada+bo", "ada+bo", "ada+bo", "ada"], { seed });
  const story = new Story(world);
  try {
    for (let step = 0; step < STEPS; step++) await story.step();
    await story.end();
  } catch (error) {
    error.message = `seed ${seed}: ${error.message}\n${story.steps.join("\n")}`;
    throw error;
  }
  return story.changes;
}

class Story {
  steps = [];
  changes = 0;
  #world;
  #thief;
  /** The lists that operators have asked for, in their order. Those of one `round` are concurrent. */
  #lists = [];
  #round = 0;
  /** The members that have had fewer keys than another one. */
  #restricted = new Set();
  /** The members that have taken more than one list. */
  #takers = new Set();
  #broken = [];
  #isCut = false;

  constructor(world) {
    this.#world = world;
    [this.#thief] = world.daemons;
    for (const daemon of this.#honest) this.#watch(daemon);
  }

  get #honest() {
    return this.#world.daemons.slice(1);
  }

  get #up() {
    return this.#honest.filter(({ host }) => host.running);
  }

  #pick(items) {
    return items[Math.floor(this.#world.random.next() * items.length)];
  }

  async step() {
    const world = this.#world;
    const kind = this.#pick("trust trust trust two down up join cut forge forge".split(" "));
    const daemon = this.#pick(this.#up);
    this.#noteRestricted();
    this.steps.push(`${kind} ${daemon.name}: ${listTrusted(world.daemons).join(" ")}`);
    if (kind === "trust") await this.#trust([daemon]);
    if (kind === "two") await this.#trust([daemon, this.#pick(this.#up)]);
    if (kind === "down" && this.#up.length > 2) daemon.kill();
    if (kind === "up") await this.#pick(this.#honest).start();
    if (kind === "join" && world.daemons.length < MEMBERS_MAX) {
      const keys = [...keysOf(daemon)];
      this.#watch(await addMember(world, this.#pick([join(keys), this.#pick(keys)])));
    }
    if (kind === "cut") {
      this.#isCut = !this.#isCut;
      if (this.#isCut) world.partition([daemon]);
      else world.heal();
    }
    if (kind === "forge") await this.#forge(daemon);
    await world.pass(this.#pick([100, 2_000, 15_000]));
    assertEquals(this.#broken, []);
  }

  async end() {
    const world = this.#world;
    world.heal();
    for (const daemon of this.#honest) if (!daemon.host.running) await daemon.start();
    await world.pass(90_000);
    assertEquals(this.#broken, []);
    const sent = this.#lists.filter(({ isSent }) => isSent);
    const last = sent.filter(({ round }) => round === sent.at(-1).round);
    // Allowance "concurrent lists": either of two may win.
    const isLast = ({ by, keys }) =>
      this.#honest.every((daemon) => {
        const own = keysOf(daemon);
        const isWhole = own.size === keys.size || this.#restricted.has(daemon);
        return !own.has(by) || (own.isSubsetOf(keys) && isWhole);
      });
    if (last.length === 1) TALLY.note("4 all members end with the last list");
    if (last.length > 1) TALLY.note("4 all members end with one of two concurrent lists");
    assert(last.length === 0 || last.some(isLast), `in the end: ${listTrusted(world.daemons)}`);
  }

  /** One operator for each daemon changes the list through it, all at once. */
  async #trust(daemons) {
    const world = this.#world;
    const round = ++this.#round;
    const before = new Map(this.#up.map((daemon) => [daemon, keysOf(daemon)]));
    const isSettled = !this.#isCut && daemons.length === 1 && await this.#settle(before);
    const commands = [];
    for (const daemon of daemons) {
      const by = this.#pick([...keysOf(daemon)]);
      const keys = new Set([by, ...OPERATORS.filter(() => world.random.next() < 0.6)]);
      const list = { by, keys, round };
      this.#lists.push(list);
      const line = `keys trust ${join(keys)} -sign ${by} -yes -timeout 30s`;
      const { ended } = await daemon.startGcheck(line, onLaptop());
      commands.push(ended.then(({ status, stdout, stderr }) => {
        list.isSent = stdout.includes("the list is in force");
        this.steps.push(`  ${daemon.name} ${line}: ${status} ${stderr}`);
      }));
    }
    await world.until(Promise.all(commands), 300_000);
    // Allowance "missed restriction": a list restricts only the members whose keys its command could read.
    if (!isSettled) return;
    const list = this.#lists.at(-1);
    for (const [daemon, keys] of before) {
      const richer = [...before.values()].filter((it) =>
        it.size > keys.size && keys.isSubsetOf(it)
      );
      const hasFewer = richer.some((it) =>
        richer.filter((other) => join(other) === join(it)).length > world.daemons.length / 2
      );
      if (hasFewer && keys.has(list.by) && list.isSent && !list.keys.isSubsetOf(keys)) {
        TALLY.note("3 a member with fewer keys gains none");
      }
      assert(!hasFewer || keysOf(daemon).isSubsetOf(keys), `${daemon.name} has gained a key`);
    }
  }

  /** Waits for earlier lists to arrive, and says whether none has. */
  async #settle(before) {
    await this.#world.pass(25_000);
    this.#noteRestricted();
    return [...before].every(([daemon, keys]) => join(keys) === join(keysOf(daemon)));
  }

  /**
   * The thief has every list that an operator has signed, here or for another cluster. Allowance "no stolen key":
   * it has no trusted key.
   */
  async #forge(victim) {
    const world = this.#world;
    const by = this.#pick([...keysOf(victim)]);
    const real = [...this.#thief.daemon.replication.find(KEY_LISTS).entries()];
    const entry = this.#pick([
      forgeList(world, { by: "eve", keys: `${by}+eve` }),
      forgeList(world, { by, signer: "eve", keys: `${by}+eve` }),
      forgeList(world, { by, keys: `${by}+eve`, cluster: "f".repeat(16) }),
      ...real,
    ]);
    if (!real.includes(entry)) TALLY.note("1 a member ignores a forged list");
    else if (this.#takers.has(victim)) TALLY.note("2 a member ignores an old list");
    await offer(world, victim, entry);
  }

  #noteRestricted() {
    const all = this.#world.daemons.map(keysOf).reduce((a, b) => a.union(b));
    for (const daemon of this.#honest) {
      if (keysOf(daemon).size < all.size) this.#restricted.add(daemon);
    }
  }

  /** Checks promises 1 and 2 at each write of a member's file. */
  #watch(daemon) {
    const { files } = daemon;
    // Two lists can give a member the same keys, so keep each sequence of lists that explains its writes.
    let histories = [[]];
    files.set = (path, text) => {
      if (path === KEYS_FILE) {
        const [before, after] = [keysOf(daemon), new Set(parseNames(text).split("+"))];
        const fitting = this.#lists.filter((each) =>
          before.has(each.by) &&
          [each.keys, each.keys.intersection(before)].some((keys) => join(keys) === join(after))
        );
        histories = histories.flatMap((taken) =>
          fitting.filter((each) =>
            each.round >= (taken.at(-1)?.round ?? 0) && !taken.includes(each)
          )
            .map((each) => [...taken, each])
        );
        if (histories.length === 0) {
          this.#broken.push(`${daemon.name}: ${join(before)} to ${join(after)}`);
        }
        this.changes++;
        TALLY.note("1 a member takes the keys of a trusted list");
        if (histories[0]?.length > 1) this.#takers.add(daemon);
      }
      return Map.prototype.set.call(files, path, text);
    };
  }
}

if (import.meta.main) {
  await trySeeds(async (seed) => ({ "changed files": await assertPromises(seed) }), 100, TALLY);
}
