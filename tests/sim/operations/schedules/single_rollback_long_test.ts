/** The rollback of a repair without a service, if the writer cannot restore the file at once. */
import { assertEquals } from "@std/assert";
import { HostError } from "../../../../lib/base/errors.ts";
import { DaemonWorld } from "../../simulator/daemons.ts";

const PATH = "/srv/app/conf";

/** A member whose disk has become read-only during an action that has failed. */
async function failRepair() {
  const world = await DaemonWorld.of(1);
  const [member] = world.daemons;
  const { folders, writerPrograms } = member.machine;
  const state = { isReadOnly: false, status: 1 };
  folders.put(PATH, "old");
  folders.beforeChange = (change) => {
    if (state.isReadOnly && change.includes("/srv")) throw new HostError("read-only file system");
  };
  writerPrograms.run = () => {
    state.isReadOnly = true;
    return Promise.resolve({ status: state.status, isStopped: false });
  };
  // An action with a secret is not detached.
  member.ownSecrets.set("key", "the password");
  const action = "reload {{secrets.key}}";
  const repair = (content) => {
    const conf = { type: "file_equals", path: PATH, content, mode: "0644", repair: true, action };
    return member.gcheck("check conf.json", { file: { conf } });
  };
  const { status, stdout } = await repair("bad");
  assertEquals([status, folders.text(PATH)], [1, "bad"], stdout);
  const listKept = () => [...folders.entries.keys()].filter((path) => path.includes("kept"));
  const lab = { world, member, folders, state, repair, listKept };
  return { ...lab, [Symbol.dispose]: () => world[Symbol.dispose]() };
}

Deno.test("a file is restored when its disk can be written again, also by the next session", async () => {
  for (const restarts of [false, true]) {
    using lab = await failRepair();
    const { world, member, folders, state, listKept } = lab;
    if (restarts) await member.start();
    await world.pass(30_000);
    state.isReadOnly = false;
    await world.pass(15_000);
    assertEquals([folders.text(PATH), listKept()], ["old", []]);
    assertEquals(member.stored("run.service_changes").records, 0);
  }
});

Deno.test("an edit and a newer repair that succeeds both end that rollback", async () => {
  for (const content of ["edited", "bad"]) {
    using lab = await failRepair();
    const { world, member, folders, state, repair, listKept } = lab;
    if (content === "edited") folders.put(PATH, content);
    else {
      member.machine.runShell = () => {
        state.isReadOnly = false;
        return Promise.resolve({ end: { type: "exited", code: 0 }, output: "", droppedBytes: 0 });
      };
      const { status, stdout } = await repair(content);
      assertEquals(status, 0, stdout);
    }
    state.isReadOnly = false;
    await world.pass(30_000);
    assertEquals([folders.text(PATH), listKept()], [content, []]);
  }
});
