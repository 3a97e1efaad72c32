import { assertEquals, assertRejects } from "@std/assert";
import { MemoryFolders } from "../../../tests/support/fakes/memory_folders.ts";
import { HostError } from "../../base/errors.ts";
import { carryOut as answer } from "./writer.ts";

async function carryOut(order, system) {
  const { error } = await answer(order, system);
  if (error) throw new HostError(error);
}

const write = (path: string, text: string, more = {}) => (
  { kind: "write", path, content: { base64: btoa(text) }, ...more }
);
const textOf = (bytes?: Uint8Array) => new TextDecoder().decode(bytes);
const label = (text: string) => new Map([["security.selinux", new TextEncoder().encode(text)]]);

Deno.test("a new file gets the policy's label, unless its directory was given another type", async () => {
  const disk = new MemoryFolders();
  disk.put("/etc", { type: "directory", mode: 0o755, extended: label("s:r:etc_t:s0\0") });
  disk.put("/etc/old", { type: "file", mode: 0o644, extended: label("u:r:own_t") });
  disk.put("/volume", { type: "directory", mode: 0o755, extended: label("u:r:container_t") });
  const policy = {
    "/etc": "etc_t",
    "/etc/new": "new_t",
    "/volume": "var_t",
    "/volume/new": "var_t",
  };
  const ask = (_script, { input }) =>
    Promise.resolve({ status: 0, output: `u:r:${policy[input]}\n` });
  const paths = ["/etc/old", "/etc/new", "/volume/new"];
  await carryOut({ steps: paths.map((path) => write(path, "a")) }, disk.system({ ask }));
  assertEquals(
    paths.map((path) => textOf(disk.status(path).extended?.get("security.selinux"))),
    ["u:r:own_t", "u:r:new_t\0", ""],
  );
});

Deno.test("a share that gives root's files to another user takes a file, and a planted stage none", async () => {
  for (const isShare of [true, false]) {
    const disk = new MemoryFolders();
    disk.put("/share/a", "old");
    const put = disk.put.bind(disk);
    disk.put = (path, entry) =>
      put(path, isShare || entry.type === "directory" ? { ...entry, userId: 65534 } : entry);
    const { error } = await answer({ steps: [write("/share/b", "new")] }, disk.system());
    assertEquals(error?.replace(/.* was /, ""), isShare ? undefined : "replaced");
    assertEquals(
      [disk.names("/share"), disk.text("/share/b")],
      [isShare ? ["a", "b"] : ["a"], isShare ? "new" : undefined],
    );
  }
});

Deno.test("the answer names what was written, and keeps the words of validate apart", async () => {
  const disk = new MemoryFolders();
  disk.wallMs = () => 1_000.5;
  const ask = () => Promise.resolve({ status: 3, output: "bad line: password\n" });
  const steps = [write("/a", "abc"), write("/b", "x", { validate: "check" })];
  const reason = "not written: validate exited with 3";
  assertEquals(await answer({ steps }, disk.system({ ask })), {
    status: 1,
    error: reason,
    refusal: { reason, output: "bad line: password" },
    written: [{
      stamp: `${disk.status("/a").identity} 3 1000`,
      digest: "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad",
    }],
  });
});

Deno.test("a crash at any step leaves the old file or the new one, and a sweep all else", async () => {
  for (let steps = 0, hasEnded = false; !hasEnded; steps++) {
    const disk = new MemoryFolders();
    disk.put("/etc/a", "old");
    disk.put("/state/journal", "");
    let left = steps;
    disk.beforeChange = () => {
      if (left-- <= 0) throw new HostError("crashed");
    };
    const ask = () => Promise.resolve({ status: 0, output: "" });
    const order = [write("/etc/a", "new", { validate: "true" }), { kind: "shell", undoes: true }];
    await carryOut({ records: "/state/writes", steps: order }, disk.system({ ask }))
      .then(() => {
        hasEnded = true;
      }, () => {});
    left = Infinity;
    await carryOut({ records: "/state/writes", steps: [{ kind: "sweep" }] }, disk.system());
    assertEquals([disk.names("/etc"), disk.names("/state/writes")], [["a"], []], `${steps}`);
    assertEquals(["old", "new"].includes(textOf(disk.status("/etc/a").bytes)), true);
  }
});

Deno.test("a sweep spares what a living writer has staged", async () => {
  const disk = new MemoryFolders();
  disk.put("/etc/.gcheck-staged.x/a", "new");
  const bytes = new TextEncoder().encode('["/etc/.gcheck-staged.x"]\n');
  disk.put("/writes/x", { type: "file", mode: 0o600, bytes, isLocked: true });
  await carryOut({ records: "/writes", steps: [{ kind: "sweep" }] }, disk.system());
  assertEquals(disk.names("/etc/.gcheck-staged.x"), ["a"]);
});

Deno.test("a new owner clears the set-ID bits of a file, unless the change names its mode", async () => {
  for (
    const [set, mode] of [
      [{}, 0o6755],
      [{ owner: "0" }, 0o755],
      [{ group: "4", mode: 0o2755 }, 0o2755],
    ]
  ) {
    const disk = new MemoryFolders();
    disk.put("/a", { type: "file", mode: 0o6755, userId: 7 });
    await carryOut({ steps: [write("/a", "x", { set })] }, disk.system());
    assertEquals(disk.status("/a").mode, mode);
  }
});

Deno.test("an edit is not written over a change of another program", async () => {
  const disk = new MemoryFolders();
  disk.put("/etc/a", "theirs");
  const edit = () => carryOut({ steps: [write("/etc/a", "ours", { edited: "" })] }, disk.system());
  await assertRejects(edit, HostError, "another program has changed /etc/a");
  assertEquals([disk.names("/etc"), textOf(disk.status("/etc/a").bytes)], [["a"], "theirs"]);
});

Deno.test("a file gets the time of its sending, unless that would not be a later one", async () => {
  const disk = new MemoryFolders();
  const timeAfterWrite = async () => {
    await carryOut({ sentAtMs: 5, steps: [write("/a", "x")] }, disk.system());
    return disk.status("/a").modifiedMs ?? "now";
  };
  assertEquals([await timeAfterWrite(), await timeAfterWrite()], [5, "now"]);
});

Deno.test("a change of several orders is rolled back whole, whichever step or rollback a crash cuts short", async () => {
  const orders = [
    [write("/etc/a", "new"), write("/etc/new/deep/b", "new", { createsParents: true })],
    [{ kind: "attributes", path: "/etc/dir", set: { mode: 0o700, owner: "7" } }],
    [{ kind: "remove", path: "/etc/gone" }, { kind: "directory", path: "/etc/gone" }],
    [write("/etc/gone/c", "new"), write("/etc/a", "newer")],
    [{ kind: "remove", path: "/etc/empty" }, { kind: "link", path: "/etc/empty", target: "a" }],
  ];
  for (let [steps, hasEnded] = [0, false]; !hasEnded; steps++) {
    const disk = new MemoryFolders();
    for (const path of ["/etc/a", "/etc/gone", "/etc/dir/d", "/state/journal"]) {
      disk.put(path, path);
    }
    disk.put("/etc/empty", { type: "directory", mode: 0o750 });
    const before = disk.describe("/etc");
    let left = steps;
    disk.beforeChange = () => {
      if (left-- <= 0) throw new HostError("crashed");
    };
    const order = (steps) =>
      carryOut({ records: "/state/writes", change: "x", steps }, disk.system());
    try {
      for (const each of orders) await order(each);
      hasEnded = true;
    } catch { /* The rollback follows. */ }
    left = steps % 12;
    await order([{ kind: "restore" }]).catch(() => {});
    left = Infinity;
    await order([{ kind: "sweep" }, { kind: "restore" }, { kind: "discard" }]);
    assertEquals([disk.describe("/etc"), disk.names("/state/writes")], [before, []], `${steps}`);
  }
});

/** A change that has replaced `/srv/a` and added `/srv/b`, on a file system of their own. */
async function afterChange() {
  const disk = new MemoryFolders();
  disk.put("/srv", { type: "directory", mode: 0o755, device: 1 });
  disk.put("/srv/a", "old");
  disk.put("/state/journal", "");
  const order = (...steps) =>
    answer({ records: "/state/writes", change: "x", steps }, disk.system());
  await order(write("/srv/a", "new"), write("/srv/b", "new"));
  /** Removes the entries whose paths match, and returns the function that puts them back. */
  const hide = (pattern: RegExp) => {
    const hidden = [...disk.entries].filter(([path]) => pattern.test(path));
    for (const [path] of hidden) disk.entries.delete(path);
    return () => hidden.forEach(([path, entry]) => disk.entries.set(path, entry));
  };
  return { disk, order, hide, texts: () => [disk.text("/srv/a"), disk.text("/srv/b")] };
}

Deno.test("a restore before a late mount fails, touches nothing, and works after the mount", async () => {
  const { disk, order, hide, texts } = await afterChange();
  const mount = hide(/^\/srv/);
  disk.put("/srv/b", "below the mount point");
  for (const kind of ["compare", "restore"]) {
    const { error, lost } = await order({ kind });
    assertEquals([error, lost], ["cannot change /srv/a: /srv is not mounted", undefined]);
  }
  assertEquals(texts(), [undefined, "below the mount point"]);
  mount();
  assertEquals([(await order({ kind: "restore" })).status, texts()], [0, ["old", undefined]]);
});

Deno.test("a restore fails if a kept file is gone, and its retry spares what is back", async () => {
  const { disk, order, hide, texts } = await afterChange();
  const putBack = hide(/^\/srv\/\.gcheck-staged\.kept\.x\//);
  assertEquals(
    [(await order({ kind: "restore" })).lost, texts()],
    [["/srv/a"], ["new", undefined]],
  );
  disk.put("/srv/b", "by hand");
  putBack();
  for (let retry = 0; retry < 2; retry++) {
    assertEquals([(await order({ kind: "restore" })).status, texts()], [0, ["old", "by hand"]]);
  }
});

Deno.test("a comparison finds the files that were edited or removed since the change", async () => {
  const { disk, order, hide } = await afterChange();
  const edited = async () => (await order({ kind: "compare" })).edited;
  assertEquals(await edited(), []);
  disk.entries.get("/srv/b").bytes = new TextEncoder().encode("own");
  assertEquals(await edited(), ["/srv/b"]);
  hide(/^\/srv\/a$/);
  assertEquals(await edited(), ["/srv/a", "/srv/b"]);
});

Deno.test("a change is restored after its state directory was renamed", async () => {
  const disk = new MemoryFolders();
  for (const path of ["/etc/a", "/old/journal"]) disk.put(path, "old");
  const order = (records, step) => carryOut({ records, change: "x", steps: [step] }, disk.system());
  await order("/old/writes", write("/etc/a", "new"));
  for (const [path, entry] of [...disk.entries].filter(([path]) => path.startsWith("/old"))) {
    disk.entries.delete(path);
    disk.entries.set(path.replace("old", "new"), entry);
  }
  await order("/new/writes", { kind: "restore" });
  assertEquals(disk.text("/etc/a"), "old");
});

Deno.test("a written file survives a power cut", async () => {
  const disk = new MemoryFolders();
  disk.put("/etc/a", "old");
  await carryOut({ steps: [write("/etc/a", "new")] }, disk.system());
  disk.crash({ keepsNames: false });
  assertEquals(disk.text("/etc/a"), "new");
});
