/** Types the guide to Compose. Images of busybox stand in for the database and the application. */
import { assert, assertEquals } from "@std/assert";
import { isOutput, stepsOf } from "../../support/hosts/document.ts";
import {
  bootDockerHost,
  dockerTest,
  makeImage,
  startMembers,
  tryShell,
  writeFile,
} from "../../support/hosts/docker_host.ts";
import { PROJECT } from "../../support/programs.ts";

const PASSWORD = "a$b#c d\"e\\f'g`h";
const SHOP = "registry.example.com/shop";

dockerTest("the guide to Compose does what it shows", async () => {
  await using host = await bootDockerHost();
  await host.sh(`${makeImage("base:1")}
    for name in pg_isready migrate; do
      echo '#!/bin/sh' | install /dev/stdin /var/tmp/image/bin/$name
    done
    ${makeImage("postgres:17.6")}
    ${makeImage(`${SHOP}:1.0`, { page: "shop 1.0" })}
    ${makeImage(`${SHOP}:1.1`, { before: "echo 'no such column: price' >&2; exit 1" })}
    ${writeFile("/site/db.txt", PASSWORD)}
    cp -r ${PROJECT}examples/roles /site; gcheck keygen -out /key
    systemctl disable --now docker.socket docker.service`);
  await startMembers([host], "-keyring-file /key -tags role=web");
  for (const step of stepsOf(Deno.readTextFileSync(`${PROJECT}docs/guide/compose.md`))) {
    if (step.type === "file") await host.sh(writeFile(`/site/${step.name}`, step.content));
    if (step.type !== "command") continue;
    const script = `cd /site; curl() { command curl -s "$@"; }; { ${step.command}; } 2>&1`;
    const { stdout } = await tryShell(host, script);
    assert(isOutput(stdout.split("\n").slice(0, -1), step.output), `$ ${step.command}\n${stdout}`);
  }
  assertEquals(await host.sh(`docker exec shop-web-1 sh -c 'printf %s "$PGPASSWORD"'`), PASSWORD);
});
