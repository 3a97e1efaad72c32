/** `accept` of a check of all disks covers only the disks that are full. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { HostError } from "../../../../lib/base/errors.ts";
import { DaemonWorld, notifying } from "../../simulator/daemons.ts";

const MINUTE = 60_000;
const MOUNTS = ["/a", "/b", "/c"]
  .map((path, index) => `${index + 2} 1 8:${index} / ${path} rw - ext4 /dev/sd${index} rw\n`).join(
    "",
  );

/** Members that check three disks each minute. `full` has the full ones of each member, such as `"ab"`. */
async function watching(...full) {
  const world = await DaemonWorld.of(full.length, {
    settings: { ...notifying(), http: { hostname: "127.0.0.1", port: 8080 } },
  });
  for (const [index, { machine }] of world.daemons.entries()) {
    machine.kernelText = () =>
      full[index] === "error"
        ? Promise.reject(new HostError("timed out"))
        : Promise.resolve(MOUNTS);
    machine.fileSystem = (mountPoint) => {
      const freeBytes = full[index].includes(mountPoint[1]) ? 1 : 50;
      const inodes = { totalInodes: 0, freeInodes: 0 };
      return Promise.resolve({
        mountPoint,
        totalBytes: 100,
        freeBytes,
        availableBytes: freeBytes,
        ...inodes,
      });
    };
  }
  const [n0] = world.daemons;
  await n0.addSchedule("base", "-every 1m", { disks: { type: "disk", all: true, free: ">10%" } });
  await world.pass(4 * MINUTE);
  return Object.assign(world, {
    async accept(flags = "") {
      const output = await n0.gcheck(`accept base/disks -for 1h -comment known ${flags}`);
      await world.pass(MINUTE);
      return output;
    },
    /** What the receiver gets while these disks are full. */
    async listSent(disks, minutes = 4) {
      full = disks;
      world.web.take();
      await world.pass(minutes * MINUTE);
      return world.web.notifications.flatMap(({ alerts }) => alerts)
        .filter(({ kind }) => kind === "check")
        .map(({ state, reasons }) => state === "resolved" ? state : `${state} ${reasons[0].nodes}`);
    },
    /** The exit code of `status`, and whether the health endpoint of `n0` passes. */
    readHealth: async () => [
      (await n0.gcheck("status")).status,
      (await n0.http("/healthz/base")).ok,
    ],
    list: async () => (await n0.gcheck("silence list")).stdout,
  });
}

Deno.test("a second full disk alerts, and the accepted one stays quiet on all members", async () => {
  using world = await watching("a", "");
  const { stdout, stderr } = await world.accept();
  assertStringIncludes(stdout, "base/disks on all members (only /a)");
  assertEquals(stderr, "");
  assertStringIncludes(await world.list(), "known (only /a)");
  assertEquals([await world.listSent(["a", "a"]), await world.readHealth()], [[], [0, true]]);
  assertEquals(await world.listSent(["ab", "a"]), ["firing n0"]);
  assertEquals(await world.readHealth(), [1, false]);
  await world.daemons[0].start();
  assertEquals(await world.listSent(["ab", "a"]), []);
  assertEquals(await world.listSent(["a", "a"]), ["resolved"]);
  assertEquals(await world.listSent(["c", "a"]), ["firing n0"]);
});

Deno.test("neither one bad run of another disk, nor an accepted disk that flaps, alerts", async () => {
  using world = await watching("a");
  await world.accept();
  for (const full of ["ab", "a", "error", "a", "", "a", "", "a", "", "a", "", "", "", "a"]) {
    assertEquals(await world.listSent([full], 1), [], full);
  }
  assertMatch(`${await world.listSent(["error"])}`, /^(firing|flapping) n0$/);
});

Deno.test("a disk that was full on one member is not accepted on another that was failing", async () => {
  using world = await watching("a", "b", "");
  assertStringIncludes((await world.accept()).stdout, "(only /a on n0; /b on n1)");
  assertEquals(await world.listSent(["a", "b", "ab"]), []);
  assertEquals(await world.listSent(["ab", "b", "ab"]), ["firing n0"]);
});

Deno.test("a further acceptance covers what fails then, also what is accepted already", async () => {
  using world = await watching("a");
  await world.accept();
  assertEquals(await world.listSent(["ab"]), ["firing n0"]);
  assertStringIncludes((await world.accept()).stdout, "(only /a, /b)");
  assertStringIncludes((await world.accept()).stdout, "(only /a, /b)");
  assertEquals(await world.listSent(["ab"]), []);
  assertEquals(await world.listSent(["abc"]), ["firing n0"]);
});

Deno.test("while no disk fails, an acceptance needs -force; it then covers all disks and says so", async () => {
  using world = await watching("");
  assertMatch((await world.accept()).stderr, /no disk or unit of base\/disks fails now.*-force/);
  assertEquals(await world.list(), "no silences\n");
  assertStringIncludes(
    (await world.accept("-force")).stderr,
    "covers all disks or units of base/disks",
  );
  assertStringIncludes(await world.list(), "(all parts of base/disks, also those that fail later)");
  assertEquals([await world.listSent(["abc"]), await world.readHealth()], [[], [0, true]]);
});
