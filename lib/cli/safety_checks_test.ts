import { assertEquals, assertMatch } from "@std/assert";
import { misplacedFlags, selfMatchWarning, shutdownWarning } from "./safety_checks.ts";

Deno.test("flags for targets, stages and dry runs are found in each of their spellings", () => {
  const judge = (line) => misplacedFlags(line.split(" "))?.isKnown;
  const known = ["-nodes a", "-nodes=a", "-target=a=b", "-dry-run", "-limit 1", "-cluster eu"];
  for (const flag of known) assertEquals(judge(`touch x ${flag}`), true, flag);
  for (const flag of known) assertEquals(judge(`touch x -${flag}`), false, flag);
  const own = [
    ...["df -h", "cp --target-dir=x", "curl --timeout=1", "echo nodes", "java -server App"],
    ...["openssl req -nodes -x509", "openssl pkcs12 -nodes", "terraform apply -target=module.a"],
  ];
  for (const line of own) assertEquals(judge(line), undefined, line);
  assertEquals(misplacedFlags(["sh", "-c", "echo -nodes a"]), undefined);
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
