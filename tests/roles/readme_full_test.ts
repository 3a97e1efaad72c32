/** Types the role and the bad change of the README on two bare members, with the real nginx. */
import { assert, assertEquals } from "@std/assert";
import { missingForContainer } from "../support/hosts/container.ts";
import { isOutput, stepsOf, withoutWaits } from "../support/hosts/document.ts";
import { startDaemon } from "../support/hosts/roles.ts";
import { bootHosts, WAIT } from "../support/hosts/service_hosts.ts";
import { eventually } from "../support/process.ts";
import { commandOf, elsewhere, PROJECT } from "../support/programs.ts";
import { TerminalSession } from "../support/terminal.ts";
import { rolesRoot } from "./roles_root.ts";

const README = Deno.readTextFileSync(`${PROJECT}README.md`);
const ROLE = stepsOf(README).filter((step) => step.type === "file").find(({ name }) =>
  name === "web.yaml"
)!;
const TYPED = Array.from(README.matchAll(/readme_\w+\.ts types it -->\s*(```console[^`]*```)/g))
  .flatMap(([, block]) => stepsOf(block!)).filter((step) => step.type === "command");

/** An output as words, so that it may wrap elsewhere. */
function toWords(lines: readonly string[]): string[] {
  return lines.join(" ").replaceAll(/[;,]/g, "").trim().split(/\s+/).filter(Boolean);
}

const missing = await missingForContainer();

Deno.test(`the README shows what its role does${missing ? ` (needs ${missing})` : ""}`, {
  ignore: missing !== undefined,
}, async () => {
  await using hosts = await bootHosts(["web-1", "web-2"], [], rolesRoot);
  const [first] = hosts.all;
  // debootstrap leaves this file to an installer.
  for (const host of hosts.all) await host.sh("echo 127.0.0.1 localhost >/etc/hosts");
  await Promise.all(
    hosts.all.map((host, index) =>
      startDaemon(
        host,
        `-bind=192.0.2.${index + 1}:3505`,
        "-peers=192.0.2.1:3505",
        "-tags=role=web",
      )
    ),
  );
  const { program, args } = elsewhere(commandOf("gcheck", []), "/");
  const client = `#!/bin/sh\nexec ${[program, ...args].map((word) => `'${word}'`).join(" ")} "$@"`;
  const save = (path: string, text: string) =>
    first.run({ program: "install", args: ["/dev/stdin", path] }, text);
  await save("/usr/local/bin/gcheck", client);
  await save(`/root/${ROLE.name}`, ROLE.content);
  await eventually(() => first.sh("gcheck list-members | grep '2 alive'"), WAIT);

  assertEquals(TYPED.length, 3);
  const wrong: string[] = [];
  for (const { command, output = [] } of TYPED) {
    const line = first.inside({
      program: "sh",
      args: ["-c", command],
      directory: "/root",
      environment: { TERM: "xterm", LANG: "C.UTF-8" },
    });
    await using session = new TerminalSession(line);
    const { screen } = await session.ended(3 * WAIT.timeoutMs);
    const actual = withoutWaits(screen.trimEnd().split("\n"));
    if (!isOutput(toWords(actual), toWords(output))) {
      wrong.push(`$ ${command}\n${screen}`);
    }
  }
  assert(wrong.length === 0, wrong.join(""));
  for (const host of hosts.all) await host.sh("curl -fsS 127.0.0.1:8080");
});
