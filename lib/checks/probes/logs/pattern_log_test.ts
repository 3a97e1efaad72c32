import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { logBench } from "../../../../tests/support/log_bench.ts";
import { HostError, UsageError } from "../../../base/errors.ts";

const HOUR_MS = 3_600_000;

/** `probe` gives the number of lines since the start, or else what is wrong. */
function watch(path) {
  const disk = logBench({ path, within: "24h" });
  disk.files.clear();
  const append = (name, text) =>
    disk.write(text, disk.files.get(`/log/${name}`) ?? disk.create(`/log/${name}`));
  const probe = async (context) => {
    const { reason = "0" } = await disk.run({}, context);
    return /; |^\D/.test(reason) ? reason : parseInt(reason);
  };
  return { disk, append, probe };
}

Deno.test("log follows files with the day in their names", async () => {
  const { disk, append, probe } = watch("/log/db-*.log");
  assertEquals(await probe(), "/log/db-*.log does not exist");
  append("db-Sun.log", "ERROR on Sunday\n");
  append("other.log", "ERROR elsewhere\n");
  assertEquals(await probe(), 1);
  disk.wallMs += HOUR_MS;
  append("db-Sun.log", "ERROR before midnight\n");
  append("db-Mon.log", "ERROR after midnight\n");
  assertEquals(await probe(), 3);
  disk.wallMs += HOUR_MS;
  append("db-Mon.log", "fine\n");
  await probe();
  // A week later the oldest file is overwritten, and another day's is compressed with its last line.
  disk.files.get("/log/db-Sun.log").text = "";
  append("db-Mon.log", "ERROR late on Monday\n");
  append("db-Sun.log", "ERROR again\n");
  disk.create("/log/db-Mon.log.gz", disk.files.get("/log/db-Mon.log").text);
  disk.files.delete("/log/db-Mon.log");
  assertEquals([await probe(), await probe()], [5, 5]);
  disk.create("/log/db-Old.log", "ERROR restored\n", { modifiedMs: 0 });
  assertEquals(await probe(), 5);
  disk.files.delete("/log/db-Old.log");
  assertEquals(await probe(), 5);
  disk.files.get("/log/db-Sun.log").text = "";
  assertMatch(await probe(), /lines may be lost: \/log\/db-Sun.log was truncated/);
});

Deno.test("log counts a line once if its pattern also matches rotated or renamed files", async () => {
  for (const pattern of ["/log/app.log*", "/log/a*", "/log/*.log"]) {
    const { disk, append, probe } = watch(pattern);
    append("app.log", "ERROR of last year\n");
    assertEquals(await probe(), 0);
    append("app.log", "ERROR first\n");
    disk.rename("/log/app.log", "/log/app.log.1");
    assertEquals(await probe(), 1, pattern);
    append("app.log", "ERROR second of all\n");
    assertEquals(await probe(), 2, pattern);
    disk.rename("/log/app.log", "/log/app.log-before.log");
    append("app.log", "ERROR third\n");
    assertEquals([await probe(), await probe()], [3, 3], pattern);
  }
});

Deno.test("log reads the other files if one of a pattern cannot be read", async () => {
  const { append, probe } = watch("/log/*");
  append("a", "\xff\xfe\0\0");
  append("b", "ERROR b\n");
  assertMatch(await probe({ memory: undefined }), /"ERROR b"; \/log\/a is in UTF-32LE/);
  assertMatch(await probe(), /^\/log\/a is in UTF-32LE/);
});

Deno.test("log keeps the place of a file that cannot be examined, and warns of a deleted one", async () => {
  const { disk, append, probe } = watch("/log/*");
  append("a", "ERROR old\n");
  append("b", "fine\n");
  await probe();
  disk.files.get("/log/a").error = new HostError("/log/a cannot be read");
  append("b", "ERROR b\n");
  assertMatch(await probe(), /^1 line .*"ERROR b"; \/log\/a cannot be read$/);
  delete disk.files.get("/log/a").error;
  assertEquals(await probe(), 1);
  disk.files.delete("/log/a");
  const { status, reason } = await disk.run({ count: 1 });
  assertEquals([status, reason], ["warning", "lines may be lost: /log/a was deleted"]);
});

Deno.test("log finds its place in many old files over several runs", async () => {
  const { disk, probe } = watch("/log/*");
  for (const name of "abcdefghijklmnopqrst") {
    disk.create(`/log/${name}`, "ERROR old\n", { modifiedMs: 0 });
  }
  disk.callMs = 500;
  assertMatch(await probe(), /than one run can read/);
  await probe();
  assertEquals(await probe(), 0);
});

Deno.test("log takes only wildcards in its path, and an escaped one as a character", async () => {
  for (const path of ["/log/**/a", "/log/{a,b}*", "*.log", "/log/$DAY-*"]) {
    await assertRejects(() => watch(path).probe(), UsageError);
  }
  const { append, probe } = watch("/log/\\*");
  append("a", "ERROR a\n");
  assertEquals(await probe(), "/log/* does not exist");
});
