import { assert, assertEquals, assertThrows } from "@std/assert";
import { concat } from "@std/bytes";
import { MemoryFolders } from "../../../tests/support/fakes/memory_folders.ts";
import { SeededRandom } from "../../../tests/sim/simulator/time.ts";
import { HostError, WireError } from "../../base/errors.ts";
import { compileExclusions } from "../../base/path_patterns.ts";
import { decodeList, encodeListEntry, type ListEntry, PIECE_BYTES } from "../../model/content.ts";
import { SourceListing } from "../source_listing.ts";
import { compareFolder } from "./compare.ts";
import { installFolder } from "./install.ts";
import { summarize } from "./jobs.ts";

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

function prepare(disk: MemoryFolders, more = {}) {
  const listing = new SourceListing(disk, "/source", { maxBytes: Infinity, remedy: "" });
  const { list } = listing;
  const wanted = {
    path: "/site",
    list,
    exclude: [],
    deletes: true,
    owner: {},
    mountPoints: [],
    ...more,
  };
  const compare = (known = {}) => compareFolder(wanted, { reader: disk, proceed() {}, ...known });
  const readPiece = (digest, buffer) => listing.read(digest, buffer);
  const install = () => installFolder(wanted, compare(), { root: disk.directory(), readPiece });
  const differs = () => {
    const { entries, inTheWay, extra, obstacles } = compare();
    return [entries, inTheWay, extra, obstacles].some((each) => each.length > 0);
  };
  return { listing, compare, install, differs };
}

Deno.test("any folder becomes equal, also after a crash, and differs until then", () => {
  for (let seed = 0; seed < 150; seed++) {
    const [disk, random] = [new MemoryFolders(), new SeededRandom(seed)];
    fill(disk, "/source", random);
    fill(disk, "/site", random);
    const { install, differs } = prepare(disk);
    let steps = random.below(40);
    disk.beforeChange = () => {
      if (steps-- <= 0) throw new HostError("crashed");
    };
    try {
      install();
    } catch (error) {
      assert(error instanceof HostError && error.message.endsWith("crashed"), `${seed}: ${error}`);
    }
    assertEquals(
      differs(),
      `${disk.describe("/site")}` !== `${disk.describe("/source")}`,
      `${seed}`,
    );
    steps = Infinity;
    install();
    assertEquals(disk.describe("/site"), disk.describe("/source"), `${seed}`);
  }
});

Deno.test("a file is read again only if it differed, was new, or any equal one has changed", () => {
  const disk = new MemoryFolders();
  for (const name of ["a", "b", "c", "d"]) disk.put(`/source/${name}`, "new");
  for (const [name, text] of [["a", "new"], ["b", "old"], ["c", "new"]]) {
    disk.put(`/site/${name}`, text);
  }
  disk.entries.get("/site/c")!.changedMs = 9_000;
  const { compare } = prepare(disk);
  const open = disk.open.bind(disk);
  let equalFiles;
  /** The files that were read, and those that differ. */
  const look = () => {
    let read = "";
    disk.open = (path) => (read += path.at(-1), open(path));
    const found = compare({ equalFiles, nowMs: 10_000 });
    equalFiles = found.equalFiles;
    return [read, found.entries.map(({ entry }) => entry.path).join("")];
  };
  assertEquals([look(), look()], [["abc", "bd"], ["bc", "bd"]]);
  disk.put("/site/b", "new");
  disk.put("/site/d", "new");
  assertEquals([look(), look()], [["bcd", ""], ["c", ""]]);
  disk.put("/site/a", "bad");
  assertEquals(look(), ["cabcd", "a"]);
  Object.assign(disk.entries.get("/site/b")!, { identity: "0:7", bytes: new Uint8Array(3) });
  assertEquals(look()[1], "ab");
});

Deno.test("earlier findings never hide a difference, and no path is listed twice", () => {
  for (let seed = 0; seed < 150; seed++) {
    const [disk, random] = [new MemoryFolders(), new SeededRandom(seed)];
    fill(disk, "/source", random);
    fill(disk, "/site", random);
    const { compare, install } = prepare(disk);
    const paths = summarize(compare()).lines.map(({ path }) => path.replace(/\/$/, ""));
    assertEquals(paths, [...new Set(paths)], `${seed}`);
    if (random.chance(0.7)) install();
    const { equalFiles } = compare({ nowMs: 10_000 });
    for (const [path, { type }] of [...disk.entries]) {
      if (path.startsWith("/site/") && type === "file" && random.chance(0.2)) disk.put(path, "six");
    }
    assertEquals(compare({ equalFiles }), compare(), `${seed}`);
  }
});

Deno.test("a full disk leaves the old files, and nothing beside them", () => {
  const disk = new MemoryFolders();
  for (const name of ["a", "b", "c"]) {
    disk.put(`/source/${name}`, "new");
    disk.put(`/site/${name}`, "old");
  }
  const [before, { install }] = [disk.describe("/site"), prepare(disk)];
  let steps = 0;
  disk.beforeChange = () => {
    if (++steps === 8) throw new HostError("no space left on device");
  };
  assertThrows(install, HostError, "cannot change /site/c: no space");
  assertEquals(disk.describe("/site"), before);
});

Deno.test("excluded paths and mount points stay, with the folders around them", () => {
  const disk = new MemoryFolders();
  for (
    const path of ["/source/x", "/site/a/b/c.log", "/site/a/gone", "/site/bound/f", "/site/d/nfs/f"]
  ) {
    disk.put(path, "");
  }
  disk.entries.get("/site/d/nfs")!.device = 1;
  const { compare } = prepare(disk, { exclude: ["*.log"], mountPoints: ["bound"] });
  assertEquals(compare().extra.map(({ path }) => path), ["a/gone"]);
  disk.put("/site/x/kept.log", "");
  assertEquals(compare().obstacles.length, 1);
});

Deno.test("a new page changes few pieces of a large site", () => {
  const disk = new MemoryFolders();
  for (let page = 0; page < 1_000; page++) disk.put(`/source/${page}`, `${page}`.repeat(300));
  disk.put("/source/film", new Uint8Array(PIECE_BYTES + 1));
  const before = new Set(prepare(disk).listing.pieces.map(({ digest }) => digest));
  disk.put("/source/500a", "new");
  assert(prepare(disk).listing.pieces.filter(({ digest }) => !before.has(digest)).length <= 6);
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
    const list = concat([folder(""), ...entries].map(encodeListEntry));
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
