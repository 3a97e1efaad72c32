import { assertEquals } from "@std/assert";
import { MESSAGE_IDS } from "../unit_history.ts";
import { SYSTEMD } from "./systemd.ts";

/** Lists the numbers of ends of `a` and `b`, from a journal with these starts, and counts the calls. */
async function countEnds(starts: readonly string[]) {
  let calls = 0;
  const journal = starts.map((UNIT, index) => (
    {
      UNIT,
      MESSAGE_ID: MESSAGE_IDS.started,
      INVOCATION_ID: `${index}`,
      __REALTIME_TIMESTAMP: index,
    }
  ));
  const inspect = (_script, { args }) => {
    calls++;
    const lines = Number(args.find((it) => it.startsWith("--lines=")).split("=")[1]);
    const found = journal.filter(({ UNIT }) => args.includes(`UNIT=${UNIT}`)).slice(-lines);
    return Promise.resolve({ code: 0, output: found.map((it) => JSON.stringify(it)).join("\n") });
  };
  const ends = await SYSTEMD.listEnds(["a", "b"], { host: { inspect } });
  return { a: ends.get("a")?.length, b: ends.get("b")?.length, calls };
}

Deno.test("one reading of the journal gives each unit its own ends", async () => {
  assertEquals(await countEnds(["a", "b", "a", "a"]), { a: 2, b: 0, calls: 1 });
  assertEquals(await countEnds(["a"]), { a: 0, b: undefined, calls: 1 });
});

Deno.test("a unit with many messages hides no end of another one", async () => {
  assertEquals((await countEnds(["a", "a", ...Array(300).fill("b")])).a, 1);
});

Deno.test("a transient unit that vanishes while it is listed is no service", async () => {
  const output = "Id=shop.service\nActiveState=active\n\n" +
    "Id=run-p1.service\nActiveState=inactive\nTransient=no\n";
  const inspect = () => Promise.resolve({ code: 0, output });
  const host = { inspect, services: { clock: { wallMs: () => 0 } } };
  const list = async (names) => (await SYSTEMD.list(names, { host })).map(({ name }) => name);
  assertEquals(await list(undefined), ["shop.service"]);
  assertEquals(await list(["shop.service", "run-p1.service"]), ["shop.service", "run-p1.service"]);
});
