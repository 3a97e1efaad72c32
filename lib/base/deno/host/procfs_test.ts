import { assertEquals } from "@std/assert";
import { hidesOthers, parseStat, parseStatSummaries, parseStatus } from "./procfs.ts";
import { parseLinks } from "./process_links.ts";

Deno.test("a stat file is parsed, whatever the name of the program contains", () => {
  const rest = "812 812 810 34816 812 4194560 95 0 0\n";
  assertEquals(parseStat(`813 (a) R 1 (b\n) S ${rest}`), {
    name: "a) R 1 (b\n",
    parentPid: 812,
    sessionId: 810,
    hasTerminal: true,
    isKernelThread: false,
    isZombie: false,
    threads: 1,
  });
  assertEquals(parseStat(`9 (kworker/0:1) I 2 0 0 0 -1 69238880 0\n`)?.isKernelThread, true);
  assertEquals(parseStat(`9 (nginx) Z 2 0 0 0 -1 4227084 0\n`)?.isZombie, true);
  assertEquals(parseStat(""), undefined);
});

Deno.test("many stat files are parsed, and no name imitates another process", () => {
  const stat = (start: string, threads: number) => `${start}${" -1".repeat(15)} ${threads} 0 7\n`;
  const text = stat("8 (a) R 1\n9 (b) S 3", 4) + stat("10 () Z 8", 2) + stat("11 (z) Z 8", 1);
  assertEquals(parseStatSummaries(text), [
    { pid: 8, name: "a) R 1\n9 (b", parentPid: 3, hasEndedMainThread: false },
    { pid: 10, name: "", parentPid: 8, hasEndedMainThread: true },
    { pid: 11, name: "z", parentPid: 8, hasEndedMainThread: false },
  ]);
});

Deno.test("a status file says the user and whether there is a further PID namespace", () => {
  const status = (pids: string) => `Name:\tUid:\\n\nUid:\t0\t33\t0\t0\n${pids}`;
  assertEquals(parseStatus(status("NSpid:\t41\n")), { uid: 33, inContainer: false });
  assertEquals(parseStatus(status("NSpid:\t41\t7\t1\n")), { uid: 33, inContainer: true });
  assertEquals(parseStatus(status("")), { uid: 33 });
});

Deno.test("procfs hides others if process 1 is hidden, or hidepid is set in one's own container", () => {
  const [root, user] = ["Uid:\t0\t0\t0\t0\n", "Uid:\t9\t9\t9\t9\n"];
  const plain = "sysfs /sys sysfs rw 0 0\nproc /proc proc rw,relatime 0 0\n";
  const hiding = plain + "proc /proc proc rw,hidepid=invisible,gid=4 0 0\n";
  for (
    const [mounts, ownStatus, initStatus, expected] of [
      [plain, user, root, false],
      [plain, user, undefined, true],
      [hiding, user, root, false],
      [hiding, user, user, true],
      [plain, user, user, false],
      [hiding, root, root, false],
      [plain + "proc /proc proc rw,hidepid=0 0 0\n", user, user, false],
    ] as const
  ) {
    assertEquals(hidesOthers({ mounts, ownStatus, initStatus }), expected);
  }
});

Deno.test("links of /proc are parsed, and those that a line feed forges are ambiguous", () => {
  const line = (link: string) => `lrwxrwxrwx 1 0 0 0 Jan  1 00:00 /proc/${link}\n`;
  const good = line("1/exe -> /sbin/init") + line("1/fd/0 -> pipe:[7]") + line("2/exe");
  assertEquals(parseLinks(good), {
    links: new Map([[1, { exe: "/sbin/init", "fd/0": "pipe:[7]" }], [2, {}]]),
    ambiguous: [],
  });
  const { ambiguous } = parseLinks(good + line("5/exe -> /a\nb") + line("6/exe -> /c"));
  assertEquals(ambiguous, [5]);
  const forged = line("5/exe -> /a\n" + line("1/exe -> /forged").trimEnd());
  assertEquals(new Set(parseLinks(good + forged).ambiguous), new Set([1, 5]));
  assertEquals(new Set(parseLinks(forged + good).ambiguous), new Set([1, 5]));
});
