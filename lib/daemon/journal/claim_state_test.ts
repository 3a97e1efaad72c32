import { assertEquals, assertThrows } from "@std/assert";
import { VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { MemoryDisk } from "../../../tests/sim/simulator/memory_disk.ts";
import { IdentityError, StoreError } from "../../base/errors.ts";
import type { Machine, NodeDirectories, NodeDirectory } from "../../base/platform/runtime.ts";
import { StateClaim } from "./claim_state.ts";
import { formatIdentity, type NodeIdentity, parseIdentity } from "./node_identity.ts";
import { JOURNAL_SCHEMA } from "./schema.ts";
import { isInUse, setAside } from "./set_aside.ts";

const HERE = { host: "10.0.0.1", port: 3505 };
const MACHINE: Machine = { machineId: "a", hardwareId: "b", bootId: "c" };

/** State directories of several nodes. */
class Directories implements NodeDirectories, Disposable {
  readonly found = new Map<string, { inode: number; identity?: string; disk: MemoryDisk }>();
  readonly locked = new Set<string>();
  readonly events: string[] = [];

  add(name: string, recorded: Partial<NodeIdentity> & { copyInode?: number } = {}): void {
    const { copyInode: inode = 1, ...changes } = recorded;
    const listen = "[::]:3505";
    const address = "10.0.0.1:3505";
    const identity = { name, listen, address, ...MACHINE, inode: 1, formerNames: [], ...changes };
    const disk = new MemoryDisk();
    this.found.set(name, { inode, identity: formatIdentity(identity), disk });
  }
  find(name: string): NodeDirectory | undefined {
    const found = this.found.get(name);
    if (found === undefined) return undefined;
    const { inode, identity } = found;
    return { path: `/state/${name}`, inode, ...(identity === undefined ? {} : { identity }) };
  }
  list(): NodeDirectory[] {
    return [...this.found.keys()].map((name) => this.find(name)!)
      .filter(({ identity }) => identity !== undefined);
  }
  rename({ path }: NodeDirectory, name: string): void {
    const from = path.split("/").at(-1)!;
    this.found.set(name, this.found.get(from)!);
    this.found.delete(from);
  }
  moveKeptFiles({ from, to }): void {
    this.events.push(`moved the kept files of ${from} to ${to}`);
  }
  writeIdentity(name: string, identity: string): void {
    this.found.get(name)!.identity = identity;
  }
  open(name: string) {
    if (this.locked.has(name)) throw new StoreError("is locked");
    if (!this.found.has(name)) this.found.set(name, { inode: 7, disk: new MemoryDisk() });
    const schema = JOURNAL_SCHEMA;
    return this.found.get(name)!.disk.open(schema, new VirtualTime());
  }
  identity(name: string): NodeIdentity {
    return parseIdentity(this.found.get(name)?.identity ?? "", { path: name });
  }
  /** Starts the node `name`. */
  start(name: string, changes: { machine?: Machine; port?: number; stateMoved?: boolean } = {}) {
    const { machine = MACHINE, port = 3505, stateMoved = false } = changes;
    const claim = new StateClaim({
      name,
      place: { listen: { host: "::", port }, address: { ...HERE, port }, stateMoved },
      machine,
      directories: this,
      log: { write: (_, event) => void this.events.push(event) },
      openStore: (node) => this.open(node),
    });
    claim.prepare();
    const store = this.open(name);
    return { store, formerNames: claim.complete(store, { wallMs: 5 }) };
  }
  [Symbol.dispose](): void {
    for (const { disk } of this.found.values()) disk[Symbol.dispose]();
  }
}

Deno.test("a first start records the machine, the directory and the address", () => {
  using directories = new Directories();
  directories.start("a");
  assertEquals(directories.identity("a"), {
    name: "a",
    listen: "[::]:3505",
    address: "10.0.0.1:3505",
    ...MACHINE,
    inode: 7,
    formerNames: [],
  });
  assertEquals(directories.events, []);
});

Deno.test("a new name at the same port gets the state of the old one, also twice in a row", () => {
  using directories = new Directories();
  directories.add("a");
  const { formerNames } = directories.start("b", { machine: { ...MACHINE, bootId: "d" } });
  assertEquals(formerNames, [{ name: "a", address: "10.0.0.1:3505", renamedWallMs: 5 }]);
  assertEquals([...directories.found.keys()], ["b"]);
  directories.start("c");
  assertEquals([...directories.found.keys()], ["c"]);
  assertEquals(directories.identity("c").formerNames.map(({ name }) => name), ["a", "b"]);
  directories.start("a");
  assertEquals(directories.identity("a").formerNames.map(({ name }) => name), ["b", "c"]);
  assertEquals(directories.events, ["node_renamed", "node_renamed", "node_renamed"]);
});

Deno.test("a new name does not get the state of a node that runs, nor that of another machine", () => {
  using directories = new Directories();
  directories.add("runs");
  directories.locked.add("runs");
  directories.add("other", { machineId: "x" });
  directories.start("new");
  assertEquals([...directories.found.keys()].sort(), ["new", "other", "runs"]);
  assertEquals(directories.events, ["state_not_used"]);
});

Deno.test("a new name at another port does not run what a node that is down has run here", () => {
  using directories = new Directories();
  directories.add("a");
  const row = "INSERT INTO batch VALUES ('X', x'00', 0, 0, 0, 0, 0)";
  directories.open("a").run(row);
  const { store } = directories.start("b", { port: 4000 });
  assertEquals(store.query("SELECT id FROM seen"), [{ id: "X" }]);
  assertEquals([...directories.found.keys()].sort(), ["a", "b"]);
});

Deno.test("an image that was cloned with its machine id starts as a new node under its new name", () => {
  using directories = new Directories();
  directories.add("a", { hardwareId: "of the original" });
  directories.start("b");
  assertEquals([...directories.found.keys()].sort(), ["a", "b"]);
  assertEquals(directories.events, ["state_not_used"]);
});

Deno.test("state of another machine is refused unless the operator says that it was moved", () => {
  for (const changes of [{ machineId: "x" }, { hardwareId: "x" }]) {
    using directories = new Directories();
    directories.add("a", changes);
    const error = assertThrows(() => directories.start("a"), IdentityError);
    const [field, there] = "machineId" in changes ? ["machine", "a"] : ["hardware", "b"];
    assertEquals(
      error.message,
      `state directory /state/a was written on another machine (${field} id x, here ${there}); if ` +
        "it was moved here and the original is not used any more, give -state-moved once; else " +
        "delete it, and this machine starts as a new node",
    );
    assertEquals(error.exitCode, 5);
    directories.start("a", { stateMoved: true });
    directories.start("a");
    assertEquals(directories.events, ["state_moved"]);
  }
});

Deno.test("a copy is refused at another address, and replaces the original at the same one", () => {
  using directories = new Directories();
  directories.add("a", { copyInode: 2 });
  assertThrows(
    () => directories.start("a", { port: 4000 }),
    IdentityError,
    "is a copy of the state",
  );
  directories.start("a");
  assertEquals(directories.identity("a").inode, 2);
  directories.start("a", { port: 4000 });
});

Deno.test("a machine that changes its address keeps its state, also after a reboot", () => {
  using directories = new Directories();
  directories.add("a", { address: "10.9.9.9:3505" });
  directories.start("a", { machine: { ...MACHINE, bootId: "d" } });
  directories.start("a", { machine: { machineId: "a" }, port: 4000 });
  assertEquals(directories.events, []);
});

Deno.test("if no id can be read, that is logged and the state is used", () => {
  using directories = new Directories();
  directories.add("a", { address: "10.9.9.9:3505", bootId: "x" });
  directories.start("a", { machine: {} });
  assertEquals(directories.events, ["state_unproven"]);
});

Deno.test("an identity file that is not one is an error of one line", () => {
  using directories = new Directories();
  for (const text of ["", "{", "[]", '{"name":1}', '{"name":"a","listen":"","address":""}']) {
    directories.found.set("a", { inode: 1, identity: text, disk: new MemoryDisk() });
    assertThrows(
      () => directories.start("a"),
      StoreError,
      "/state/a/identity.json is not a node's",
    );
  }
});

Deno.test("unfinished changes and owed actions stay with the host, under a new name and in a new cluster", () => {
  const list = (store) =>
    store.query("SELECT collection FROM record ORDER BY 1").map((row) => row.collection);
  for (const hasStartedBefore of [false, true]) {
    using directories = new Directories();
    directories.add("a");
    const old = directories.open("a");
    for (const collection of ["other", "run.owed_actions", "run.service_changes"]) {
      old.run("INSERT INTO record VALUES (?, 'key', x'01')", collection);
    }
    if (hasStartedBefore) directories.open("b");
    const { store } = directories.start("b", { port: 4000 });
    assertEquals(list(old), ["other", "run.owed_actions"]);
    assertEquals(directories.events, ["moved the kept files of a to b", "changes_taken_over"]);
    assertEquals(isInUse(store), false);
    store.transaction(() => setAside(store, "00"));
    assertEquals(list(store), ["aside/", "run.owed_actions", "run.service_changes"]);
  }
});
