import { assertMatch } from "@std/assert";
import { FakeHost } from "../../../../tests/support/fakes/fake_host.ts";
import { SSH_KEYS } from "./authorized_keys.ts";
import { judgeKeyFiles } from "./sshd_key_files.ts";

const APP = { name: "app", id: 1500, groupId: 1500, home: "/home/app/", shell: "/bin/sh" };
const key = (end: string) => `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI${"A".repeat(42)}${end}`;
const FILES = "authorizedkeyscommand none\nauthorizedkeysfile";

Deno.test("ssh_keys does not pass for a file that sshd does not use", async () => {
  const cases: [string, boolean, RegExp][] = [
    ["", true, /^none/],
    [`${FILES} .ssh/authorized_keys .ssh/authorized_keys2\n`, true, /^none/],
    [`${FILES} %h/.ssh/authorized_keys /keys/%u\n`, false, /^none/],
    [`${FILES} /home/%u/.ssh/authorized_keys /keys/%U /missing\n`, true, /^none/],
    [`${FILES} %h/.ssh/authorized_keys /keys/%u\n`, true, /^error .*other keys from \/keys\/app/],
    [`${FILES} /keys/%u\n`, false, /^error .*does not read \/home\/app\/.ssh\/authorized_keys/],
    [`${FILES} none\n`, false, /^error/],
    [`${FILES} /keys/%u\nvaries\n`, false, /^warning/],
    ["authorizedkeyscommand /bin/keys %u\nauthorizedkeysfile none\n", false, /^warning/],
  ];
  for (const [settings, only, expected] of cases) {
    const host = new FakeHost();
    host.inspections.set("app", settings);
    host.files.set("/keys/app", new TextEncoder().encode(`${key("B")}\n`));
    host.files.set("/keys/1500", new TextEncoder().encode(`# ${key("B")}\n${key("A")}\n`));
    const context = { host, signal: new AbortController().signal };
    const outcome = await judgeKeyFiles(APP, { keys: SSH_KEYS.read(key("A")), only }, context);
    assertMatch(`${outcome?.status ?? "none"} ${outcome?.reason}`, expected, settings);
  }
});
