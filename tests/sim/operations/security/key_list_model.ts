/**
 * A model of `keys trust` on whole daemons. Operators change the list, also two at once, across a partition, from
 * old checkouts and with wrong clocks, while members go down and join. Root on `n0` is in other hands: it forges
 * lists, and replays real ones.
 *
 * The promises are checked on the members' files, and use nothing of `key_list_rules.ts`:
 * 1. A member gains a key only from a list of this cluster that has it, and whose signer it trusts at that moment.
 *    A list that its command has refused gives no key.
 * 2. A member that has lost a key by a removal gains it again only if a command has named it with `-grant`.
 * 3. A key that was removed as stolen does not come back, even with `-grant`.
 * 4. In the end, a member that trusts the signer of a removal, and always has, lacks the removed key unless
 *    `-grant` has named it since.
 * 5. If all members trust the signer of a last list, it is in force on all of them.
 * 6. The key `ci` is listed with a limit, which old checkouts lack. The database runs nothing that it has signed,
 *    and keeps its schedule, unless `-grant` has named that key.
 *
 * As a program it tries the seeds from the first argument to the second (default: 1 to 100).
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { KEY_LISTS } from "../../../../lib/operations/security/key_list.ts";
import { PromiseTally } from "../../promise_tally.ts";
import { check } from "../../simulator/daemons.ts";
import { trySeeds } from "../../seed_program.ts";
import {
  addMember,
  forgeEntry,
  forgeList,
  KEYS_FILE,
  listTrusted,
  must,
  offer,
  onLaptop,
  parseNames,
  run,
  shiftClock,
  startCluster,
} from "./operators.ts";

const OPERATORS = ["ada", "bo", "cy", "di", "ed", "ci"];
const BACKUP = "backup -file b.json -every 1h";
const STEPS = 14;
const MEMBERS_MAX = 7;

const TALLY = new PromiseTally([
  "1 a member takes the keys of a trusted list",
  "1 a member ignores a forged list",
  "1 a list with a wrong date is refused",
  "2 a member ignores an old list",
  "2 an old checkout restores no key",
  "2 -grant restores a key",
  "3 a stolen key stays removed",
  "4 a removal holds in the end",
  "5 all members end with the last list",
  "6 a limited key runs nothing on the database",
]);

const readNames = (keys) => new Set(keys.replaceAll("@web", "").split("+"));
const keysOf = (daemon) => readNames(listTrusted([daemon])[0]);
const join = (names) => [...names].sort().join("+");

/** Plays a seed. Rejects with its steps if a promise is broken, and resolves with the number of changed files. */
export async function assertPromises(seed) {
  const roles = ["web", "db", "web", "web", "db"];
  using world = await startCluster([...Array(4).fill("ada+bo+cy"), "ada"], { seed, roles });
  await must(world.daemons[0], "keys trust ada+bo+cy+ci@web -sign ada -yes -grant bo,cy");
  await must(world.daemons[0], `schedule add ${BACKUP} -target role=db -sign ada`, {
    file: check("ok"),
  });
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
  #lists = [{ by: "ada", keys: readNames("ada+bo+cy+ci"), granted: new Set(), round: 0 }];
  #round = 0;
  /** By member: the keys that it has lost. */
  #lost = new Map();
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
    const kind = this.#pick("trust trust trust two down up join cut forge forge ci ci".split(" "));
    const daemon = this.#pick(this.#up);
    this.steps.push(`${kind} ${daemon.name}: ${listTrusted(world.daemons).join(" ")}`);
    if (kind === "trust") await this.#trust([daemon]);
    if (kind === "two") await this.#trust([daemon, this.#pick(this.#up)]);
    if (kind === "down" && this.#up.length > 2) daemon.kill();
    if (kind === "up") await this.#pick(this.#honest).start();
    if (kind === "join" && world.daemons.length < MEMBERS_MAX) {
      const keys = [...keysOf(daemon)];
      this.#watch(
        await addMember(
          world,
          this.#pick([listTrusted([daemon])[0], this.#pick(keys.filter((key) => key !== "ci"))]),
        ),
      );
    }
    if (kind === "cut") {
      this.#isCut = !this.#isCut;
      if (this.#isCut) world.partition([daemon]);
      else world.heal();
    }
    if (kind === "ci") await this.#attackDatabase(daemon);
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
    for (const list of this.#lists.filter(({ isSent }) => isSent)) this.#assertRemoved(list);

    const [by] = this.#honest.map(keysOf).reduce((a, b) => a.intersection(b)).difference(
      new Set(["ci"]),
    );
    if (by === undefined) return;
    const keys = new Set([by, "new"]);
    this.#lists.push({ by, keys, granted: new Set(), round: ++this.#round });
    // A clock that was ahead within the tolerance has dated a list.
    await world.pass(300_000);
    const line = `keys trust ${join(keys)} -sign ${by} -yes -stolen`;
    const { text } = await run(this.#honest[0], `${line} -grant new`);
    await world.pass(30_000);
    assertEquals(listTrusted(this.#honest), this.#honest.map(() => join(keys)), text);
    TALLY.note("5 all members end with the last list");
  }

  /** Promise 4. */
  #assertRemoved({ by, removed, round }) {
    for (const daemon of this.#honest) {
      if (!keysOf(daemon).has(by) || this.#lost.get(daemon).has(by)) continue;
      // Allowance "own signature": a list has its signer, who was trusted where it was written.
      const back = this.#lists.filter((it) => it.round >= round && it.isSent)
        .flatMap((it) => [it.by, ...it.granted]);
      const gone = removed.difference(new Set(back));
      if (gone.size > 0) TALLY.note("4 a removal holds in the end");
      assert(gone.isDisjointFrom(keysOf(daemon)), `${daemon.name} trusts one of ${join(gone)}`);
    }
  }

  /** One operator for each daemon changes the list through it, all at once. */
  async #trust(daemons) {
    const world = this.#world;
    const round = ++this.#round;
    const commands = [];
    for (const daemon of daemons) {
      const before = keysOf(daemon);
      const by = this.#pick([...before].filter((key) => key !== "ci"));
      const some = (names, share) => [...names].filter(() => world.random.next() < share);
      const checkout = this.#pick([before, this.#pick(this.#lists)?.keys ?? before]);
      const keys = new Set([by, ...some(checkout, 0.8), ...some(OPERATORS, 0.25)]);
      const granted = new Set(some(keys, this.#pick([0, 0, 1])));
      const isStolen = world.random.next() < 0.25;
      const aheadMs = this.#pick([0, 0, 0, 0, 200_000, 320_000, -200_000, -400_000]);
      const list = { by, keys, granted, isStolen, round, daemon, removed: new Set() };
      this.#lists.push(list);
      const file = join(keys).replace("ci", this.#pick(["ci", "ci@web"]));
      list.mayLift = keys.has("ci") && !file.includes("@") && granted.has("ci");
      const line =
        `keys trust ${file} -sign ${by} -yes -timeout 30s -trusted-keys ${join(OPERATORS)}` +
        (granted.size > 0 ? ` -grant ${[...granted]}` : "") + (isStolen ? " -stolen" : "");
      const laptop = onLaptop({ clock: shiftClock(world, aheadMs) });
      const { ended } = await daemon.startGcheck(line, laptop);
      commands.push(ended.then(({ status, stdout, stderr }) => {
        this.steps.push(`  ${daemon.name} ${line} (${aheadMs} ms): ${status} ${stderr}`);
        list.isSent = stdout.includes("the list is in force");
        list.isRefused = !list.isSent;
        list.isHeld = list.isSent && daemons.length === 1;
        if (list.isSent) list.removed = parseRemoved(stdout).intersection(before);
        if (stderr.includes("your clock")) TALLY.note("1 a list with a wrong date is refused");
        if (stderr.includes("by an earlier list")) TALLY.note("2 an old checkout restores no key");
      }));
    }
    await world.until(Promise.all(commands), 300_000);
    const last = this.#lists.at(-1);
    if (last.isHeld && world.random.next() < 0.5) await this.#regret(last);
  }

  /** The operator asks for a key again that the list has removed. */
  async #regret({ by, daemon, removed, isStolen }) {
    const [key] = removed.difference(keysOf(daemon)).difference(new Set(["ci"]));
    if (key === undefined) return;
    const granted = new Set([key]);
    const list = { by, keys: keysOf(daemon).union(granted), granted, round: ++this.#round };
    this.#lists.push(list);
    const line = `keys trust ${
      listTrusted([daemon])
    }+${key} -sign ${by} -yes -timeout 30s -grant ${key}`;
    const { status, stdout } = await run(daemon, line);
    this.steps.push(`  ${daemon.name} ${line}: ${status}`);
    list.isSent = stdout.includes("the list is in force");
    Object.assign(list, { isRefused: !list.isSent, removed: parseRemoved(stdout) });
    if (!isStolen) return;
    TALLY.note("3 a stolen key stays removed");
    assert(!keysOf(daemon).has(key), `the stolen key ${key} is back`);
  }

  /** Promise 6: the thief has the key of CI, and uses it with `gcheck` and without. */
  async #attackDatabase(origin) {
    const db = this.#world.daemons[1];
    if (!db.host.running || this.#lists.some((it) => it.mayLift && !it.isRefused)) return;
    const read = () => db.daemon.replication.find("schedules").get("backup");
    const backup = read();
    for (const line of ["tags set role=web -nodes n1", "check b.json -nodes n1"]) {
      const { status, text } = await run(origin, `${line} -sign ci`, { file: check("ok") });
      assert(status !== 0, `${line}: ${text}`);
    }
    await offer(this.#world, db, forgeEntry("ci", backup, { value: undefined }));
    assertEquals(read().hash, backup.hash);
    if (keysOf(db).has("ci")) TALLY.note("6 a limited key runs nothing on the database");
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
    else if (this.#lost.get(victim).size > 0) TALLY.note("2 a member ignores an old list");
    await offer(world, victim, entry);
  }

  /** Checks promises 1 and 2 at each write of a member's file. */
  #watch(daemon) {
    const { files } = daemon;
    /** By key: the round of the first list that may have taken it away. */
    const lost = new Map();
    this.#lost.set(daemon, lost);
    files.set = (path, text) => {
      if (path === KEYS_FILE) {
        const [before, after] = [keysOf(daemon), readNames(parseNames(text))];
        const trusted = this.#lists.filter((it) => before.has(it.by) && !it.isRefused);
        for (const key of after.difference(before)) {
          const isAsked = !lost.has(key) ||
            this.#lists.some((it) =>
              !it.isRefused && it.round >= lost.get(key) && (it.granted.has(key) || it.by === key)
            );
          if (lost.has(key)) TALLY.note("2 -grant restores a key");
          if (isAsked && trusted.some(({ keys }) => keys.has(key))) continue;
          this.#broken.push(`${daemon.name} gains ${key}: ${join(before)} to ${join(after)}`);
        }
        for (const key of before.difference(after)) {
          // Allowance "concurrent lists": the newer one also drops the keys that only the other has added.
          const last = trusted.findLast(({ keys }) => !keys.has(key));
          const isRemoval = last &&
            (last.isSent === undefined ? last.daemon === daemon : last.removed.has(key));
          if (isRemoval) lost.set(key, trusted.find(({ keys }) => !keys.has(key)).round);
        }
        this.changes++;
        TALLY.note("1 a member takes the keys of a trusted list");
      }
      return Map.prototype.set.call(files, path, text);
    };
  }
}

/** The names of the keys that a plan takes away. */
function parseRemoved(plan) {
  return new Set(plan.matchAll(/^ {2}- (\S+)/gm).map(([, name]) => name));
}

if (import.meta.main) {
  await trySeeds(async (seed) => ({ "changed files": await assertPromises(seed) }), 100, TALLY);
}
