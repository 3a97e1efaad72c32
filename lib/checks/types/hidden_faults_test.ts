/** Faults of units, holds and homes that the first answer of the system does not show. */
import { assertEquals } from "@std/assert";
import { FakeHost } from "../../../tests/support/fakes/fake_host.ts";
import { checkType } from "../registry.ts";

/** The status of a check. `answers` has the output of each script, by a part of its text. */
async function probe(type, fields, answers = {}) {
  const host = new FakeHost();
  host.services.clock.wallMs = () => Date.parse("2030-01-01");
  host.inspect = (script) => {
    const [, output = ""] = Object.entries(answers).find(([part]) => script.includes(part)) ?? [];
    return Promise.resolve({ code: 0, output });
  };
  const context = { host, signal: new AbortController().signal };
  return (await checkType(type).probe(fields, context)).status;
}

const unit = (id, more) => ({
  NeedDaemonReload: `Id=${id}\nActiveState=active\nUnitFileState=enabled\n${more}\n`,
  "echo $manager $booted": "systemd yes",
});

/** A timer whose job has ended at a time, and stays active. */
const activeJob = (ended) => ({
  ...unit("a.timer", "SubState=running\nUnit=a.service"),
  TimersMonotonic: "TimersMonotonic={ OnUnitActiveUSec=1h ; next_elapse=0 }\nSubState=exited\n" +
    `RemainAfterExit=yes\nStateChangeTimestamp=${ended} 00:00:00 UTC\n`,
});

Deno.test("a dead timer and a unit that does not load fail, but not a timer that has missed no date", async () => {
  const rows = [
    ["a.timer", unit("a.timer", "SubState=elapsed"), "fail"],
    ["a.timer", activeJob("2029-01-01"), "fail"],
    ["a.timer", activeJob("2999-01-01"), "pass"],
    ["a", unit("a.service", "LoadState=bad-setting"), "fail"],
  ];
  for (const [name, answers, status] of rows) {
    assertEquals(await probe("service", { name }, answers), status, JSON.stringify(answers));
  }
});

Deno.test("a missing link of an enabled unit fails, and that of an alias at most warns", async () => {
  const rows = [
    ["WantedBy=b.target", {}, "fail"],
    ["WantedBy=b.target", { enabled_as: "systemctl" }, "pass"],
    ["Alias=b.service", {}, "pass"],
    ["Alias=b.service", { repair: true }, "warning"],
  ];
  for (const [line, fields, status] of rows) {
    const answers = { ...unit("a.service", ""), "systemctl cat": `[Install]\n${line}\n` };
    assertEquals(await probe("service", { name: "a", enabled: true, ...fields }, answers), status);
  }
});

Deno.test("the hold of a package that is not installed fails", async () => {
  const answers = {
    showhold: "a\n",
    update_manager: "apt",
    "dpkg-query": "dpkg amd64\ndpkg 1 amd64 install ok installed\n",
  };
  assertEquals(await probe("package", { name: "a", hold: false, absent: true }, answers), "fail");
});

Deno.test("another spelling of a home passes", async () => {
  const homes = ["/srv", "/srv/", "//srv/.", "/srv/a/.."];
  const statuses = await Promise.all(homes.map((home) => probe("user", { name: "www", home })));
  assertEquals(statuses, ["pass", "pass", "pass", "fail"]);
});
