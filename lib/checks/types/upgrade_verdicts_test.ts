/** The verdicts on units, holds and homes that a release got wrong start no repair in its schedules. */
import { assertEquals } from "@std/assert";
import { FakeHost } from "../../../tests/support/fakes/fake_host.ts";
import { isOlder } from "../../base/features.ts";
import { checkType } from "../registry.ts";

/** Runs a check of such a schedule. `answers` has the output of each script, by a part of its text. */
async function probe(type, fields, answers = {}, sentWith = "0.10.0") {
  const host = new FakeHost();
  host.services.clock.wallMs = () => Date.parse("2030-01-01");
  host.inspect = (script) => {
    const [, output = ""] = Object.entries(answers).find(([part]) => script.includes(part)) ?? [];
    return Promise.resolve({ code: 0, output });
  };
  let seen;
  const keepSeen = (each) => {
    seen = each;
  };
  const isSentBefore = (release) => isOlder(sentWith, release);
  const context = { host, signal: new AbortController().signal, isSentBefore };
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

/** A timer whose job has ended at a time, and stays active. */
const activeJob = (ended) => ({
  ...unit("a.timer", "SubState=running\nUnit=a.service"),
  TimersMonotonic: "TimersMonotonic={ OnUnitActiveUSec=1h ; next_elapse=0 }\nSubState=exited\n" +
    `RemainAfterExit=yes\nStateChangeTimestamp=${ended} 00:00:00 UTC\n`,
});

Deno.test("a timer that has missed no date starts no dependent check after the upgrade", async () => {
  const verdicts = [];
  for (const release of ["0.11.0", "0.12.0", "0.13.0"]) {
    verdicts.push(
      (await probe("service", { name: "a.timer" }, activeJob("2999-01-01"), release)).verdict,
    );
  }
  assertEquals(verdicts, ["pass", "pass 0.13.0", "pass"]);
});

Deno.test("a unit that does not load, and a timer whose job stays active, only warn after the upgrade", async () => {
  const faults = [
    ["a.timer", activeJob("2029-01-01")],
    ["a", unit("a.service", "LoadState=bad-setting")],
  ];
  for (const [name, answers] of faults) {
    const verdicts = [];
    for (const release of ["0.10.0", "0.11.0", "0.12.0"]) {
      verdicts.push((await probe("service", { name }, answers, release)).verdict);
    }
    assertEquals(verdicts, ["warning 0.12.0", "warning 0.12.0", "fail"]);
  }
  const changed = unit("a.service", "LoadState=bad-setting\nNeedDaemonReload=yes");
  const disabled = await probe(
    "service",
    { name: "a", running: true, enabled: false },
    changed,
    "0.11.0",
  );
  assertEquals(disabled.verdict, "fail");
  assertEquals((await disabled.plan()).operations.at(-1).words, "disable a");
});

Deno.test("the missing link of an alias starts no repair and no dependent check after the upgrade", async () => {
  const answers = { ...unit("a.service", ""), "systemctl cat": "[Install]\nAlias=b.service\n" };
  const verdicts = [];
  for (const release of ["0.10.0", "0.11.0", "0.12.0"]) {
    for (const repair of [false, true]) {
      verdicts.push(
        (await probe("service", { name: "a", enabled: true, repair }, answers, release)).verdict,
      );
    }
  }
  assertEquals(verdicts, [
    "pass",
    "warning 0.11.0",
    "pass 0.12.0",
    "warning",
    "pass 0.12.0",
    "warning",
  ]);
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
