import { assertEquals } from "@std/assert";
import { UnsafePathError, walkPath } from "./links.ts";

const [EVE, STAFF] = [1000, 50];
const directory = (userId = 0, mode = 0o755, groupId = 0) => (
  { type: "directory", userId, groupId, mode }
);
const link = (linkTarget: string, userId = 0) => (
  { type: "symlink", userId, groupId: 0, mode: 0o777, linkTarget }
);

const TREE = {
  "": directory(),
  "/etc": directory(),
  "/tmp": directory(0, 0o1777),
  "/team": directory(0, 0o775, STAFF),
  "/open": directory(0, 0o777),
  "/closed": directory(0, 0o700),
  "/closed/hers": directory(EVE),
  "/home": directory(EVE),
  "/home/hers": directory(EVE),
  "/home/roots": directory(),
  "/home/file": { type: "file", userId: EVE, groupId: 0, mode: 0o644 },
  "/to-etc": link("etc"),
  "/loop": link("loop"),
};

function walk(path: string, planted: object, options = {}): Promise<string> {
  const tree = { ...TREE, ...planted };
  const open = (path: string) => tree[path] && { path, status: tree[path] };
  const walker = {
    root: open(""),
    open: (above, name) => open(`${above.path}/${name}`),
    isTrusted: (id) => id === 0,
    listGroups: () => [STAFF],
  };
  return walkPath(path, walker, options).then(({ path }) => path, (error) => {
    if (error instanceof UnsafePathError) return "refused";
    throw error;
  });
}

Deno.test("a link of another user is followed only to where that user could write", async () => {
  const rows = [
    ["/home/l", link("hers", EVE), "/home/hers/x"],
    ["/home/l", link("/team", EVE), "/team/x"],
    ["/home/l", link("/etc", EVE), "refused"],
    ["/home/l", link("../etc", EVE), "refused"],
    ["/home/l", link("hers/../../etc", EVE), "refused"],
    ["/home/l", link("roots", EVE), "refused"],
    ["/home/l", link("/to-etc", EVE), "refused"],
    ["/home/l", link("/etc/missing", EVE), "refused"],
    ["/home/l", link("/tmp", EVE), "refused"],
    ["/home/l", link("/closed/hers", EVE), "refused"],
    ["/home/l", link("file", EVE), "refused"],
    ["/home/l", link("/etc"), "refused"],
    ["/home/l", link("roots"), "/home/roots/x"],
    ["/tmp/l", link("/etc", EVE), "refused"],
    ["/tmp/l", link("/etc"), "/etc/x"],
    ["/team/l", link("/etc"), "refused"],
    ["/team/l", link("/open"), "/open/x"],
    ["/open/l", link("/team"), "refused"],
    ["/etc/l", link("/closed"), "/closed/x"],
    ["/etc/l", link("/loop"), "refused"],
  ];
  for (const [path, planted, expected] of rows) {
    assertEquals(await walk(`${path}/x`, { [path]: planted }), expected, JSON.stringify(planted));
  }
});

Deno.test("at the end of a path, such a link leads only to what its user owns", async () => {
  const follow = (target: string) =>
    walk("/home/l", { "/home/l": link(target, EVE) }, { follow: true });
  assertEquals([await follow("file"), await follow("/team")], ["/home/file", "refused"]);
  assertEquals(await walk("/home/l", { "/home/l": link("/etc", EVE) }), "/home/l");
});

Deno.test("below a given directory no link is followed, also none of root", async () => {
  const planted = { "/etc/l": link("/closed") };
  assertEquals(await walk("/to-etc/l/x", planted, { below: "/to-etc" }), "refused");
  assertEquals(await walk("/to-etc/d/x", planted, { below: "/to-etc" }), "/etc/d/x");
});
