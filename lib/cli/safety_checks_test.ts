import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import {
  misplacedFlags,
  mistypedCondition,
  selfMatchWarning,
  shutdownWarning,
} from "./safety_checks.ts";

Deno.test("flags for targets, stages and dry runs are found in each of their spellings", () => {
  for (const word of ["-nodes", "--nodes", "-target=a=b", "--dry-run", "-batch-size=1", "-limit"]) {
    assertMatch(misplacedFlags(["touch", "x", word]) ?? "", /^-\S+ after the command is an/, word);
  }
  for (const word of ["-v", "-h", "--timeout=1", "--target-dir=x", "nodes", "echo -nodes a"]) {
    assertEquals(misplacedFlags(["cp", word]), undefined, word);
  }
});

const MEMBERS = [
  { tags: { role: "web", zone: "eu-1" }, facts: { os: "debian" } },
  { tags: { role: "db", zone: "eu-2", canary: "" } },
];

Deno.test("a condition that no member can be told by is named with the nearest known word", () => {
  const cases = {
    "rol!=db": /no member has a tag or fact "rol": the nearest known one is "role"/,
    "role=web or not (os=x, zon~a)": /"zon": the nearest known one is "zone"/,
    "facts.role!=db": /no member has a tag or fact "facts.role"/,
    "constructor!=x": /"constructor": "gcheck list-members" and "gcheck facts" show all/,
    "role!=bd": /value "bd" of "role", so none is excluded: the nearest known one is "db"/,
    "role=db,os=debian,role=web": /no member can have both role=db and role=web.*"or"/,
    "not os=Debian": /value "Debian" of "os".*"debian"/,
  };
  for (const [where, message] of Object.entries(cases)) {
    assertMatch(mistypedCondition(where, MEMBERS) ?? "", message);
  }
});

Deno.test("conditions on what some member has, and other values, are no mistakes", () => {
  const cases = [
    "role!=db",
    "canary!=yes",
    "facts.os=debian",
    "role!=cache",
    "zone!=eu-3",
    "role=bd",
    "role=db or role=web",
    "role=db,role=db",
  ];
  for (const where of cases) assertEquals(mistypedCondition(where, MEMBERS), undefined, where);
});

Deno.test("an excluded value that is empty, or more than one value, is a mistake", () => {
  const members = [{ tags: { role: "db", os: "Debian Linux" } }];
  assertStringIncludes(mistypedCondition("role!=", members), "write a value after !=");
  const values = ["db*", "db|cache", "db zone!=b", "db cache", "db # old", "=db"];
  for (const where of [...values.map((value) => `role!=${value}`), "not role=db*"]) {
    assertStringIncludes(mistypedCondition(where, members), "put a comma between conditions");
  }
  assertEquals(mistypedCondition("os!=Alpine Linux", members), undefined);
});

Deno.test("a command that takes its host down is told from one that only has the word", () => {
  const down = [
    ...["reboot", "/sbin/poweroff -f", "systemctl --no-block reboot", "shutdown -r now", "init 6"],
    ...["apt-get -y upgrade && sudo reboot", "sh -c 'reboot'", "if true; then halt; fi"],
  ];
  for (const line of down) assertMatch(shutdownWarning([line]) ?? "", /"gcheck reboot"/, line);
  const harmless = [
    ...["last reboot", "cat /run/reboot-required", "shutdown -c", "reboot-notifier", "echo halt"],
    ...["systemctl status reboot.target", "grep -c reboot /var/log/syslog"],
  ];
  for (const line of harmless) assertEquals(shutdownWarning([line]), undefined, line);
});

Deno.test("a search for processes that would find gcheck itself warns", () => {
  const finding = [
    "pgrep -f 'a b' || [ -e x ]",
    "/bin/pkill -9 -f a",
    "kill $(pgrep -af a)",
    "pgrep a --full",
  ];
  for (const line of finding) assertMatch(selfMatchWarning([line]) ?? "", /brackets/, line);
  assertMatch(selfMatchWarning(["pkill", "-f", "a"]), /^pkill/);
  const harmless = ["pgrep a; rm -f b", "pgrep -f '[w]orker'", "pkill -f ^/bin/a", "pgrep -xf a"];
  for (const line of harmless) assertEquals(selfMatchWarning([line]), undefined, line);
});
