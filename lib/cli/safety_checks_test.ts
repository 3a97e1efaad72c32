import { assertEquals, assertMatch } from "@std/assert";
import { misplacedFlags, selfMatchWarning, shutdownWarning } from "./safety_checks.ts";

Deno.test("flags for targets, stages and dry runs are found in each of their spellings", () => {
  for (const word of ["-nodes", "--nodes", "-target=a=b", "--dry-run", "-batch-size=1", "-limit"]) {
    assertMatch(misplacedFlags(["touch", "x", word]) ?? "", /^-\S+ after the command is an/, word);
  }
  for (const word of ["-v", "-h", "--timeout=1", "--target-dir=x", "nodes", "echo -nodes a"]) {
    assertEquals(misplacedFlags(["cp", word]), undefined, word);
  }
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
