/** What each store of a file's earlier content does with an old secret. The threat model has the same table. */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { planArchive } from "../../../../lib/checks/repairs/archive.ts";
import { mustRun } from "../../../support/process.ts";
import { shopRole } from "../../simulator/service.ts";
import { managed, startHosts } from "../deploys/deploy_lab.ts";

const [OLD, NEW] = ["correct-horse-7", "battery-staple-8"];
const PATH = "/srv/shop/a";

const file = (content) => ({ "file a": managed(PATH, content, { secret: true }) });

/** A member whose schedule `app` has written the old secret. */
async function start(role = file) {
  const lab = await startHosts(1);
  const [member] = lab.world.daemons;
  const { folders } = member.machine;
  const send = (command, checks, ...expected) => {
    lab.files["app.json"] = checks;
    return lab.run(`${command} app.json -nodes n0`, ...expected);
  };
  await send("deploy -stage-delay 0s", role(OLD));
  /** The other files that have the old secret. */
  const listCopies = () =>
    [...folders.entries].filter(([path, { type }]) =>
      type === "file" && path !== PATH && folders.text(path) === OLD
    )
      .map(([path]) => path);
  const assertPrivate = (path) => {
    const parents = [...folders.entries].filter(([each]) => path.startsWith(`${each}/`));
    assert(parents.some(([, { mode }]) => (mode & 0o077) === 0), path);
  };
  return Object.assign(lab, { member, send, listCopies, assertPrivate });
}

Deno.test("the change of a service keeps an old secret in a private folder until it has ended", async () => {
  const role = (content) => ({ ...shopRole({ a: "" }), ...file(content) });
  using lab = await start(role);
  let copies = [];
  lab.services[0].onStep = (step) => {
    if (step !== "restart") return;
    copies = lab.listCopies();
    copies.forEach(lab.assertPrivate);
  };
  await lab.send("check", role(NEW));
  await lab.world.pass(5_000);
  assertEquals([copies.length, lab.listCopies()], [1, []]);
});

Deno.test("a deployment keeps an old secret in a private folder until it has ended", async () => {
  using lab = await start();
  let copies = [];
  const print = (text) => {
    if (!text.includes("watching")) return;
    copies = lab.listCopies();
    copies.forEach(lab.assertPrivate);
  };
  await lab.send("deploy -stage-delay 5s", file(NEW), 0, { context: { print } });
  await lab.world.pass(30_000);
  assertEquals([copies.length, lab.listCopies()], [1, []]);
});

Deno.test("the originals have a secret that was written by hand, but none that a schedule has written", async () => {
  using lab = await start();
  await lab.run("schedule remove app");
  await lab.send("deploy -stage-delay 0s -name other", file(NEW));
  await lab.world.pass(30_000);
  assertEquals([lab.texts(PATH), lab.listCopies()], [[NEW], []]);

  lab.member.machine.folders.put("/srv/hand", OLD);
  await lab.send("deploy -stage-delay 0s -name hand", {
    hand: managed("/srv/hand", NEW, { secret: true }),
  });
  await lab.world.pass(30_000);
  assertMatch(lab.listCopies().join(), /^\/backups\/purged\/[^/]+\/srv\/hand$/);
  lab.listCopies().forEach(lab.assertPrivate);
});

Deno.test("the history of files has no old secret, even if the new version is not confidential", async () => {
  using lab = await start();
  await lab.send("deploy -stage-delay 0s", { "file a": managed(PATH, "open") });
  const history = await lab.run("history -diff -v");
  assertMatch(history, /srv\/shop\/a/);
  assertNotMatch(history, new RegExp(OLD));
});

Deno.test("the archive of purged files keeps an old secret in a private folder for 30 days", async () => {
  const folder = Deno.makeTempDirSync();
  const sh = (script, ...args) =>
    mustRun({ program: "sh", args: ["-c", script, "sh", ...args], directory: folder });
  const archive = async (content) => {
    Deno.writeTextFileSync(`${folder}/key`, content);
    const { script, command } = planArchive(`${folder}/purged`, [`${folder}/key`]);
    await sh(script.text, ...command);
    return (await sh("find purged -type f -exec cat {} +")).includes(OLD);
  };
  try {
    assert(await archive(OLD));
    assertEquals(Deno.statSync(`${folder}/purged`).mode & 0o777, 0o700);
    await sh("touch -d '29 days ago' purged/*");
    assert(await archive(NEW));
    await sh("touch -d '32 days ago' purged/*");
    assert(!await archive(NEW));
  } finally {
    Deno.removeSync(folder, { recursive: true });
  }
});
