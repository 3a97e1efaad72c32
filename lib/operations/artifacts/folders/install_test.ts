import { assert, assertEquals, assertRejects, assertThrows } from "@std/assert";
import { MemoryFolders } from "../../../../tests/support/fakes/memory_folders.ts";
import { SeededRandom } from "../../../../tests/sim/simulator/time.ts";
import { HostError, WireError } from "../../../base/errors.ts";
import {
  CHUNK_BYTES,
  decodeList,
  digestOfChunk,
  encodeListEntries,
  type ListEntry,
} from "../../../model/artifact.ts";
import { SourceListing } from "../source_listing.ts";
import { carryOut } from "../../../checks/writer/writer.ts";
import { compareFolder } from "./compare.ts";
import { runFolderJob } from "./jobs.ts";
import { Fingerprints } from "../../../model/fingerprints.ts";
import { compileExclusions } from "../../../base/path_patterns.ts";

function fill(disk: MemoryFolders, top: string, random: SeededRandom, depth = 0): void {
  disk.put(top, { type: "directory", mode: random.pick([0o755, 0o555]) });
  for (const name of ["a", "a-b", "b", "é"].filter(() => random.chance(0.7))) {
    const kind = random.below(depth < 2 ? 4 : 2);
    if (kind === 0) disk.put(`${top}/${name}`, random.pick(["", "one", "two"]));
    else if (kind === 1) {
      disk.put(`${top}/${name}`, {
        type: "symlink",
        mode: 0o777,
        linkTarget: random.pick(["/out", ".."]),
      });
    } else fill(disk, `${top}/${name}`, random, depth + 1);
  }
}

function memoryCache() {
  const texts = new Map<string, string>();
  return { read: (folder) => texts.get(folder), write: (folder, text) => texts.set(folder, text) };
}

function prepare(disk: MemoryFolders, more = {}, options = {}) {
  const listing = new SourceListing(disk, "/source", {
    maxBytes: Infinity,
    remedy: "",
    ...options,
  });
  const { list } = listing;
  const wanted = {
    path: "/site",
    list,
    exclude: [],
    deletes: true,
    owner: {},
    spared: [],
    ...more,
  };
  const compare = (known = {}) => compareFolder(wanted, { reader: disk, proceed() {}, ...known });
  const find = () => runFolderJob({ wanted, isRepaired: true }, { reader: disk, proceed() {} });
  const store = () => {
    for (const { digest } of listing.chunks) {
      disk.put(`/state/store/${digest}`, listing.read(digest, new Uint8Array(CHUNK_BYTES)).slice());
    }
    disk.put(`/state/store/${digestOfChunk(list)}`, list);
    return { store: "/state/store", parts: [digestOfChunk(list)] };
  };
  const install = async (system = {}) => {
    const [{ changes }, { store: folder, parts }] = [find(), store()];
    const operation = {
      kind: "folder",
      path: "/site",
      realPath: "/site",
      parts,
      set: {},
      ...changes,
    };
    const order = {
      store: folder,
      records: "/state/writes",
      fingerprints: "/cache",
      sentAtMs: 7,
      steps: [operation],
    };
    const { error } = changes ? await carryOut(order, disk.system(system)) : {};
    if (error) throw new HostError(error);
  };
  const differs = () => {
    const { entries, inTheWay, extra, obstacles } = compare();
    return [entries, inTheWay, extra, obstacles].some((each) => each.length > 0);
  };
  return { listing, compare, find, store, install, differs };
}

Deno.test("any folder becomes equal, also after a crash, and differs until then", async () => {
  for (let seed = 0; seed < 150; seed++) {
    const [disk, random] = [new MemoryFolders(), new SeededRandom(seed)];
    fill(disk, "/source", random);
    fill(disk, "/site", random);
    const { install, differs } = prepare(disk);
    let steps = random.below(80);
    disk.beforeChange = () => {
      if (steps-- <= 0) throw new HostError("crashed");
    };
    try {
      await install();
    } catch (error) {
      assert(error instanceof HostError && error.message.endsWith("crashed"), `${seed}: ${error}`);
    }
    steps = Infinity;
    await carryOut({ records: "/state/writes", steps: [{ kind: "sweep" }] }, disk.system());
    assertEquals(disk.names("/state/writes"), [], `${seed}`);
    assertEquals(
      differs(),
      `${disk.describe("/site")}` !== `${disk.describe("/source")}`,
      `${seed}`,
    );
    await install();
    assertEquals(disk.describe("/site"), disk.describe("/source"), `${seed}`);
  }
});

/** Calls back, and returns the last letters of the files that it has opened. */
function watchReads(disk: MemoryFolders, work: () => void): string {
  let read = "";
  disk.open = (path) => {
    read += path.at(-1);
    return MemoryFolders.prototype.open.call(disk, path);
  };
  work();
  return read;
}

Deno.test("a member reads a file again only if it differed, is recent or has changed", () => {
  const [disk, cache] = [new MemoryFolders(), memoryCache()];
  for (const name of ["a", "b", "c", "d"]) disk.put(`/source/${name}`, "new");
  for (const [name, text] of [["a", "new"], ["b", "old"], ["c", "new"]]) {
    disk.put(`/site/${name}`, text);
  }
  disk.entries.get("/site/c")!.changedMs = 9_000;
  /** The files that were read, and those that differ. */
  const probe = () => {
    const { compare } = prepare(disk);
    let found;
    const read = watchReads(disk, () => {
      found = compare({ cache, worthLength: 0, nowMs: 10_000 });
    });
    return [read, found.entries.map(({ entry }) => entry.path).join("")];
  };
  assertEquals([probe(), probe()], [["abc", "bd"], ["bc", "bd"]]);
  disk.put("/site/b", "new");
  disk.put("/site/d", "new");
  assertEquals([probe(), probe()], [["bcd", ""], ["c", ""]]);
  disk.put("/source/d", "two");
  assertEquals(probe(), ["c", "d"]);
  // The same size, and the same time of modification.
  disk.put("/site/a", "bad");
  assertEquals(probe(), ["ac", "ad"]);
  Object.assign(disk.entries.get("/site/b")!, { identity: "0:7", bytes: new Uint8Array(3) });
  assertEquals(probe()[1], "abd");
});

Deno.test("the client reads only what has changed, and names the same artifact", () => {
  const [disk, known] = [new MemoryFolders(), {
    cache: memoryCache(),
    worthLength: 0,
    nowMs: 10_000,
  }];
  for (let page = 0; page < 200; page++) disk.put(`/source/${page}`, `${page}`);
  disk.put("/source/film", new Uint8Array(CHUNK_BYTES + 1));
  const countReads = () => watchReads(disk, () => prepare(disk, {}, known)).length;
  assertEquals([countReads(), countReads()], [202, 0]);
  disk.put("/source/77", "xx");
  const count = countReads();
  assert(count > 0 && count < 100, `${count}`);
  assertEquals(prepare(disk, {}, known).listing.chunks, prepare(disk).listing.chunks);
});

Deno.test("fingerprints never hide a difference, and no path is listed twice", async () => {
  for (let seed = 0; seed < 100; seed++) {
    const [disk, random] = [new MemoryFolders(), new SeededRandom(seed)];
    fill(disk, "/source", random);
    fill(disk, "/site", random);
    const [{ compare, find, install }, known] = [prepare(disk), {
      cache: memoryCache(),
      worthLength: 0,
      nowMs: 1e6,
    }];
    const paths = find().lines.map(({ path }) => path.replace(/\/$/, ""));
    assertEquals(paths, [...new Set(paths)], `${seed}`);
    if (random.chance(0.7)) await install();
    compare(known);
    for (const [path, { type }] of [...disk.entries]) {
      if (path.startsWith("/site/") && type === "file" && random.chance(0.2)) disk.put(path, "six");
    }
    assertEquals(compare(known), compare(), `${seed}`);
  }
});

Deno.test("a full disk leaves the old files, and nothing beside them", async () => {
  const disk = new MemoryFolders();
  for (const name of ["a", "b", "c"]) {
    disk.put(`/source/${name}`, "new");
    disk.put(`/site/${name}`, "old");
  }
  const [before, { install }] = [disk.describe("/site"), prepare(disk)];
  disk.beforeChange = (change) => {
    if (/^write .*c$/.test(change)) throw new HostError("no space left on device");
  };
  await assertRejects(install, HostError, "cannot change /site/c: no space");
  assertEquals(disk.describe("/site"), before);
});

Deno.test("new files come first and removals last, all with the time of the sending", async () => {
  const [disk, changes] = [new MemoryFolders(), []];
  for (const path of ["source/index", "source/static/new", "site/a-old"]) disk.put(`/${path}`, "2");
  disk.put("/site/index", "1");
  disk.beforeChange = (change) => /^(place|remove) .site.\w/.test(change) && changes.push(change);
  await prepare(disk).install();
  assertEquals(changes.slice(0, 3), [
    "place /site/static/new",
    "place /site/index",
    "remove /site/a-old",
  ]);
  assertEquals(disk.status("/site/index").modifiedMs, 7);
});

Deno.test("a writer that is not root updates a read-only directory", async () => {
  const disk = new MemoryFolders();
  for (const [top, text] of [["/source", "new"], ["/site", "old"]]) {
    disk.put(`${top}/fixed`, { type: "directory", mode: 0o555, userId: 7 });
    disk.put(`${top}/fixed/${text}`, text);
  }
  const put = disk.put.bind(disk);
  disk.put = (path, entry) => put(path, entry.type ? { userId: 7, ...entry } : entry);
  disk.beforeChange = (change) => {
    if (/ .site.fixed./.test(change)) assertEquals(disk.status("/site/fixed").mode, 0o755, change);
  };
  await prepare(disk).install({ userId: 7 });
  assertEquals(disk.describe("/site"), disk.describe("/source"));
});

Deno.test("the modes of a source can be chosen, and X keeps programs executable", () => {
  const disk = new MemoryFolders();
  disk.put("/source/page", { type: "file", mode: 0o600 });
  disk.put("/source/start", { type: "file", mode: 0o700 });
  const modes = (options) =>
    [...decodeList(prepare(disk, {}, options).listing.list)].map(({ mode }) => mode.toString(8));
  assertEquals(modes({ fileMode: "0644", directoryMode: "2750" }), ["2750", "644", "644"]);
  assertEquals(modes({ fileMode: "640X" }), ["755", "640", "750"]);
});

Deno.test("excluded paths and mount points stay, with the folders around them", () => {
  const disk = new MemoryFolders();
  for (
    const path of ["/source/x", "/site/a/b/c.log", "/site/a/gone", "/site/bound/f", "/site/d/nfs/f"]
  ) {
    disk.put(path, "");
  }
  disk.entries.get("/site/d/nfs")!.device = 1;
  const { compare } = prepare(disk, { exclude: ["*.log"], spared: ["bound"] });
  assertEquals(compare().extra.map(({ path }) => path), ["a/gone"]);
  disk.put("/site/x/kept.log", "");
  assertEquals(compare().obstacles.length, 1);
});

Deno.test("existing system directories keep their owner and mode at any depth", () => {
  const disk = new MemoryFolders();
  for (const folder of ["bin", "share", "share/man", "share/man/man1", "share/wiki"]) {
    disk.put(`/source/${folder}`, { type: "directory", mode: 0o700 });
    disk.put(`/usr/local/${folder}`, { type: "directory", mode: 0o755 });
    disk.put(`/opt/wiki/${folder}`, { type: "directory", mode: 0o755 });
  }
  disk.put("/source/bin/wiki", "x");
  disk.put("/source/sbin", { type: "directory", mode: 0o700 });
  const find = (path: string) =>
    prepare(disk, { path, deletes: false, keepsTop: true, owner: { userId: 7 } }).find();
  const { lines } = find("/usr/local");
  assertEquals(lines.map(({ path }) => path), ["bin/wiki", "sbin/", "share/wiki/"]);
  assertEquals(find("/opt/wiki").counts.change, 5);
});

Deno.test("a directory replaces a link, but not one of the system", () => {
  const disk = new MemoryFolders();
  for (const name of ["man", "run"]) {
    disk.put(`/source/${name}/page`, "x");
    for (const top of ["/usr/local", "/var", "/srv/app"]) {
      disk.put(`${top}/${name}`, { type: "symlink", mode: 0o777, linkTarget: `/${name}` });
    }
  }
  const find = (path: string, exclude = []) =>
    prepare(disk, { path, exclude, deletes: false, keepsTop: true }).find().obstacle;
  assertEquals(
    find("/var"),
    "/var/run is a system link to /run, and the source has a directory: " +
      "exclude /run, and copy that directory to the link's target",
  );
  assertEquals(find("/var", ["/run"]), undefined);
  assertEquals(find("/usr/local").split(",")[0], "/usr/local/man is a system link to /man");
  assertEquals(find("/usr/local", ["/man"]), undefined);
  assertEquals(find("/srv/app"), undefined);
});

Deno.test("a new page changes few chunks of a large site", () => {
  const disk = new MemoryFolders();
  for (let page = 0; page < 1_000; page++) disk.put(`/source/${page}`, `${page}`.repeat(300));
  disk.put("/source/film", new Uint8Array(CHUNK_BYTES + 1));
  const before = new Set(prepare(disk).listing.chunks.map(({ digest }) => digest));
  disk.put("/source/500a", "new");
  assert(prepare(disk).listing.chunks.filter(({ digest }) => !before.has(digest)).length <= 6);
});

Deno.test("a list cannot name a path outside its folder, or behind a link", () => {
  const folder = (path: string): ListEntry => ({ type: "directory", path, mode: 0 });
  const link: ListEntry = { type: "symlink", path: "a", target: "/etc" };
  const lists = [
    ...["..", "/a", "a/", "./a", "a/b", "a\0", ""].map((path) => [folder(path)]),
    [link, folder("a/b")],
    [link, folder("a")],
  ];
  for (const entries of lists) {
    const list = encodeListEntries([folder(""), ...entries]);
    assertThrows(() => [...decodeList(list)], WireError);
  }
});

Deno.test("a pattern matches a name at any depth, or a path from the top", () => {
  const cases = {
    "*.log": [["a.log", "x/.log"], ["a.logs"]],
    "uploads/": [["uploads", "a/uploads"], ["uploads2"]],
    "/uploads": [["uploads"], ["a/uploads"]],
    "./cache/*.t?p": [["cache/a.tmp"], ["x/cache/a.tmp", "cache/x/a.tmp"]],
    "m/**/raw": [["m/raw", "m/a/b/raw"], ["raw"]],
    "[!a-c]\\*": [["d*"], ["b*", "dd"]],
  };
  for (const [pattern, [yes, no]] of Object.entries(cases)) {
    assertEquals([...yes, ...no].filter(compileExclusions([pattern])), yes, pattern);
  }
});

/** Changes one thing below `top`, often without changing a size. */
function editAtRandom(disk: MemoryFolders, top: string, random: SeededRandom): void {
  const path = random.pick([
    `${top}/new`,
    ...disk.entries.keys().filter((it) => it.startsWith(`${top}/`)),
  ]);
  const old = disk.entries.get(path);
  const kind = old === undefined ? 5 : random.below(8);
  if (kind === 0) return disk.put(path, { ...old, mode: 0o700 });
  if (kind === 1) return disk.put(path, { ...old, userId: 7 });
  if (kind === 2) return disk.put(path.replace(/[^/]*$/, "extra"), "one");
  for (const each of disk.entries.keys()) {
    if (`${each}/`.startsWith(`${path}/`)) disk.entries.delete(each);
  }
  if (kind === 3) fill(disk, path, random, 2);
  if (kind === 4) disk.put(path, { type: "symlink", mode: 0o777, linkTarget: "/in" });
  if (kind === 5 || kind === 6) disk.put(path, random.pick(["one", "six"]));
}

Deno.test("caches change neither the list nor the differences of random trees with random edits", async () => {
  for (let seed = 0; seed < 25; seed++) {
    const [disk, random] = [new MemoryFolders(), new SeededRandom(seed)];
    const known = { cache: memoryCache(), survey: disk.survey, worthLength: 0, nowMs: 1e9 };
    fill(disk, "/source", random);
    await prepare(disk).install();
    for (let step = 0; step < 8; step++) {
      const more = random.pick([
        {},
        {},
        { owner: { userId: 7 } },
        { exclude: ["b"] },
        { deletes: false },
      ]);
      const modes = random.pick([{}, {}, {}, { fileMode: "600" }]);
      const { compare, listing } = prepare(disk, more, { ...known, ...modes });
      assertEquals(listing.chunks, prepare(disk, more, modes).listing.chunks, `${seed}`);
      assertEquals(compare(known), { ...compare(), listed: compare(known).listed }, `${seed}`);
      if (random.chance(0.3)) await prepare(disk, {}, known).install();
      else if (random.chance(0.7)) editAtRandom(disk, random.pick(["/source", "/site"]), random);
    }
  }
});

Deno.test("a directory is skipped once it was equal and settled, and old seals are dropped", () => {
  const [disk, cache] = [new MemoryFolders(), memoryCache()];
  const put = (path: string) =>
    ["source", "site"].forEach((top) => disk.put(`/${top}/${path}`, "x"));
  ["1/a", "1/b", "2/c"].forEach(put);
  const probe = (nowMs = 1e9, more = {}) => {
    const { compare } = prepare(disk, more);
    return watchReads(disk, () => compare({ cache, survey: disk.survey, nowMs }));
  };
  assertEquals(
    [probe(100), probe(1e9, { exclude: ["a"] }), probe(), probe()],
    ["abc", "bc", "ab", ""],
  );
  put("1/a");
  assertEquals([probe(), probe()], ["ab", ""]);
  assertEquals(cache.read("seals /site").split("\n").length, 3);
});

Deno.test("the writer seals its new directories, unless other users can write to their files", async () => {
  for (const [fileMode, expected] of [["644", 0], ["664", 40]]) {
    const [disk, cache] = [new MemoryFolders(), memoryCache()];
    for (let page = 0; page < 40; page++) {
      disk.put(`/source/${`${"d".repeat(250)}/`.repeat(4)}${page}`, "x");
    }
    const { install, compare } = prepare(disk, {}, { fileMode });
    await install({ openCache: () => cache });
    assertEquals(watchReads(disk, () => compare({ cache, survey: disk.survey })).length, expected);
  }
});

Deno.test("after a power cut, a new directory of a large change is whole or absent", async () => {
  const names = Array.from({ length: 34 }, (_, page) => `new/${page % 2}/${page}`);
  for (const cut of [/^write .*33$/, /^place .site.new$/, /^place .site.index$/]) {
    const disk = new MemoryFolders();
    for (const name of [...names, "index"]) disk.put(`/source/${name}`, "new");
    disk.entries.get("/source/new/0")!.mode = 0o555;
    disk.put("/site/index", "old");
    let isDown = false;
    disk.beforeChange = (change) => {
      isDown ||= cut.test(change);
      if (isDown) throw new HostError("crashed");
    };
    const { install } = prepare(disk);
    await assertRejects(install, HostError, "crashed");
    disk.crash();
    disk.beforeChange = () => {};
    await carryOut({ records: "/state/writes", steps: [{ kind: "sweep" }] }, disk.system());
    const isPlaced = cut.source.includes("index");
    assertEquals(disk.names("/site").sort(), isPlaced ? ["index", "new"] : ["index"]);
    for (const name of isPlaced ? names : []) assertEquals(disk.text(`/site/${name}`), "new");
    await install();
    assertEquals(disk.describe("/site"), disk.describe("/source"));
  }
});

Deno.test("partial passes keep the newest fingerprints, within a bound", () => {
  const options = { cache: memoryCache(), worthLength: 0 };
  for (let pass = 0; pass < 50; pass++) {
    const known = new Fingerprints("/site", options);
    known.find("0");
    known.note(`${pass}`, "x".repeat(64));
    known.saveWithEarlier(new Uint8Array(50));
  }
  assertEquals(JSON.parse(options.cache.read("/site")).map(([key]) => key), ["49", "0", "48"]);
});

Deno.test("a folder has the checksum that release 0.7.0 gave it", () => {
  const disk = new MemoryFolders();
  for (let page = 0; page < 600; page++) disk.put(`/source/${page % 3}/${page}`, "x".repeat(page));
  assertEquals(
    prepare(disk).listing.name.list,
    "b614d53003a9839870c334985c3e2967327e85640c39d6feb9ecb78aa19f8440",
  );
});
