import { assertEquals } from "@std/assert";
import { processEntry } from "../../../tests/support/fakes/fake_host.ts";
import { isShell, programName, scriptOf } from "./interpreters.ts";

function script(executable: string, command: string): string | undefined {
  return scriptOf(processEntry({ pid: 1, executable, command, workingDirectory: "/srv" }));
}

Deno.test("the script of an interpreter is found past its options", () => {
  for (
    const [executable, command, expected] of [
      [
        "/usr/bin/python3.11",
        "/usr/bin/python3 /usr/bin/fail2ban-server -xf start",
        "/usr/bin/fail2ban-server",
      ],
      ["/usr/bin/python3.11", "python3 -u -W ignore app.py x", "/srv/app.py"],
      ["/usr/bin/python3.11", "python3 -Wignore ./app.py", "/srv/app.py"],
      ["/usr/bin/python3.11", "python3 -m http.server", undefined],
      ["/usr/bin/python3.11", "python3 -uc print(1) /x", undefined],
      ["/usr/bin/python3.11", "python3", undefined],
      ["/usr/bin/python3.11", "python3 - /x", undefined],
      ["/usr/bin/perl", "perl -w -I lib /usr/sbin/x --daemon", "/usr/sbin/x"],
      ["/usr/bin/perl", "perl -Ilibe /usr/sbin/x", "/usr/sbin/x"],
      ["/usr/bin/perl", "perl -ne print /x", undefined],
      ["/usr/bin/dash", "/bin/sh -e /etc/x", "/etc/x"],
      ["/usr/bin/dash", "sh -ec /etc/x", undefined],
      ["/usr/bin/bash", "bash -eo pipefail /etc/x", "/etc/x"],
      ["/usr/bin/bash", "-bash", undefined],
      ["/bin/busybox", "/bin/sh /etc/x", "/etc/x"],
      ["/bin/busybox", "busybox ash -x /etc/x", "/etc/x"],
      ["/bin/busybox", "crond -f", undefined],
      ["/usr/bin/node", "node --max-old-space-size=99 -r ./a.js /srv/app.js", "/srv/app.js"],
      ["/usr/bin/deno", "deno run -A main.ts", "/srv/main.ts"],
      ["/usr/bin/deno", "deno run -A file:///opt/main.ts", "/opt/main.ts"],
      ["/usr/lib/jvm/17/bin/java", "java -cp /a:/b -Xmx1g -jar /opt/app.jar --x", "/opt/app.jar"],
      ["/usr/bin/php8.2", "php -d x=1 -f /opt/x.php", "/opt/x.php"],
      ["/usr/bin/ruby3.1", "ruby -- /opt/x.rb", "/opt/x.rb"],
      ["/usr/bin/dotnet", "dotnet exec /opt/x.dll", "/opt/x.dll"],
      ["/usr/bin/vim", "vim /etc/x", undefined],
    ] as const
  ) {
    assertEquals(script(executable, command), expected, command);
  }
});

Deno.test("a relative script stays as it is if the working directory is hidden", () => {
  const command = "python3 app.py";
  assertEquals(scriptOf(processEntry({ pid: 1, command })), "app.py");
});

Deno.test("a program is named by its executable, or as it was called", () => {
  for (
    const [executable, command, expected] of [
      ["/usr/sbin/nginx (deleted)", "nginx: worker", "nginx"],
      [undefined, "-bash", "bash"],
      ["/bin/busybox", "/usr/sbin/crond -f", "crond"],
      ["/bin/busybox", "busybox crond", "crond"],
      ["/bin/busybox", "busybox", "busybox"],
    ] as const
  ) {
    const entry = processEntry({ pid: 1, command, ...(executable && { executable }) });
    assertEquals(programName(entry), expected, command);
  }
  assertEquals(isShell(processEntry({ pid: 1, command: "-bash" })), true);
  assertEquals(isShell(processEntry({ pid: 1, command: "hash" })), false);
});
