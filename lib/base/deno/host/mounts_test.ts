import { assertEquals } from "@std/assert";
import { isReadOnlyIn } from "./mounts.ts";

const MOUNTS = [
  "21 1 0:20 / / ro,relatime shared:1 - overlay overlay ro,lowerdir=/x",
  "22 21 0:21 / /run rw,nosuid shared:2 - tmpfs tmpfs rw",
  "23 22 0:22 / /run/secrets ro,relatime shared:3 - tmpfs tmpfs rw",
  "24 22 0:23 / /run/more\\040secrets rw - tmpfs tmpfs ro,size=1k",
  "25 23 0:24 / /run/secrets/loose rw - tmpfs tmpfs rw",
  "26 22 0:25 / /run/twice ro - tmpfs tmpfs rw",
  "27 26 0:26 / /run/twice rw - tmpfs tmpfs rw",
  "not a mount",
  "",
].join("\n");

Deno.test("a file is on the read-only mount that is nearest to it, but not on that of the root", () => {
  const cases: [string, boolean][] = [
    ["/run/secrets/token", true],
    ["/run/secrets", true],
    ["/run/secrets-2/token", false],
    ["/run/more secrets/token", true],
    ["/run/secrets/loose/token", false],
    ["/run/twice/token", false],
    ["/run/token", false],
    ["/etc/token", false],
  ];
  for (const [path, expected] of cases) {
    assertEquals(isReadOnlyIn(MOUNTS, path), expected, path);
    assertEquals(isReadOnlyIn("", path), false);
  }
});
