/** The mark of a schedule, which names the release that sent it. */
import { assertEquals } from "@std/assert";
import { VERSION } from "../../../../lib/base/version.ts";
import { ApiClient } from "../../../../lib/daemon/api/api_client.ts";
import { EntryWriter } from "../../../../lib/daemon/api/entry_changes.ts";
import { DEFINITIONS } from "../../../../lib/operations/schedules/definition.ts";
import { decodeVersions, encodeVersions } from "../../../../lib/operations/schedules/versions.ts";
import { DaemonWorld, repaired } from "../../simulator/daemons.ts";

Deno.test("a rollback gives a version the mark that it had", async () => {
  using world = await DaemonWorld.of(1);
  const [n0] = world.daemons;
  await n0.addSchedule("base", "-every 10s", repaired("motd"));
  const read = () =>
    decodeVersions(n0.daemon.replication.find(DEFINITIONS).get("base").value).present;
  const mark = { release: "0.13.0", older: [] };
  const api = new ApiClient((request) => n0.ask(request));
  const writer = new EntryWriter(api, () => ({ user: "ada", atMs: 0 }));
  const value = encodeVersions({ present: { ...read(), mark } });
  const write = async () =>
    await writer.write(await api.entry(DEFINITIONS, "base"), {
      collection: DEFINITIONS,
      key: "base",
      value,
    });
  await world.until(write(), 60_000);
  await n0.addSchedule("base", "-every 20s", repaired("motd"));
  assertEquals(read().mark.release, VERSION);
  const { status, stderr } = await n0.gcheck("schedule rollback base");
  assertEquals([status, read().mark], [0, mark], stderr);
});
