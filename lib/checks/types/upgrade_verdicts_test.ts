/** The verdicts on units, holds and homes that release 0.10.0 got wrong start no repair in its schedules. */
import { assertEquals } from "@std/assert";
import { FakeHost } from "../../../tests/support/fakes/fake_host.ts";
import { checkType } from "../registry.ts";

/** Runs a check of such a schedule. `answers` has the output of each script, by a part of its text. */
async function probe(type, fields, answers = {}) {
  const host = new FakeHost();
  host.inspect = (script) => {
    const [, output = ""] = Object.entries(answers).find(([part]) => script.includes(part)) ?? [];
    return Promise.resolve({ code: 0, output });
  };
  let seen;
  const keepSeen = (each) => {
    seen = each;
  };
  const context = { host, signal: new AbortController().signal, isSentBefore: () => true };
  const { repair, probe } = checkType(type);
  const { status, correctedIn } = await probe(fields, { ...context, keepSeen });
  return {
    verdict: [status, correctedIn].join(" ").trim(),
    plan: async () => repair.plan(fields, await repair.probe(fields, { ...context, seen })),
  };
}

const unit = (id, more) => ({
  NeedDaemonReload: `Id=${id}\nActiveState=active\nUnitFileState=enabled\n${more}\n`,
  "echo $manager $booted": "systemd yes",
});

Deno.test("a dead timer and a missing link are corrections", async () => {
  const timer = await probe("service", { name: "a.timer" }, unit("a.timer", "SubState=elapsed"));
  assertEquals(timer.verdict, "fail 0.11.0");
  const answers = { ...unit("a.service", ""), "systemctl cat": "[Install]\nWantedBy=b.target\n" };
  const enabled = (fields) => probe("service", { name: "a", enabled: true, ...fields }, answers);
  assertEquals((await enabled({})).verdict, "fail 0.11.0");
  assertEquals((await enabled({ enabled_as: "systemctl" })).verdict, "pass");
  const stopped = await enabled({ running: false });
  assertEquals(stopped.verdict, "fail");
  assertEquals((await stopped.plan()).operations.map(({ words }) => words), ["stop a"]);
});

Deno.test("the hold of a package that is not installed is a correction", async () => {
  const answers = {
    showhold: "a\n",
    update_manager: "apt",
    "dpkg-query": "dpkg amd64\ndpkg 1 amd64 install ok installed\n",
  };
  const released = (fields) => probe("package", { name: "a", hold: false, ...fields }, answers);
  assertEquals((await released({ absent: true })).verdict, "fail 0.11.0");
  const missing = await released({});
  assertEquals(missing.verdict, "fail");
  assertEquals((await missing.plan()).operations[0].operands, ["a"]);
});

Deno.test("another spelling of a home is a correction", async () => {
  const verdicts = [];
  for (const home of ["/srv", "/srv/", "//srv/.", "/srv/a/.."]) {
    verdicts.push((await probe("user", { name: "www", home })).verdict);
  }
  assertEquals(verdicts, ["pass", "pass 0.11.0", "pass 0.11.0", "fail"]);
});
