/**
 * Runs trials of `compose` on one Docker host.
 * @module
 */
import { cachedRoot } from "../../support/hosts/debian_root.ts";
import { bootDockerHost, dockerTest, startMembers } from "../../support/hosts/docker_host.ts";
import { runCommand } from "../../support/process.ts";
import { IMAGES, TestProject } from "./project.ts";

const BUILD = `set -eu
micromamba create -qy -r "$1/mamba" -p "$1/compose" --override-channels -c conda-forge \\
  docker-compose=5.5
rm -rf "$1/mamba"`;

/** The program of a Compose that replaces both Debian's and conda-forge's. */
const CHOSEN = Deno.env.get("COMPOSE_PLUGIN");

/** Registers a test that runs trials with the Compose of conda-forge. */
export async function testNewerCompose(name: string, trials): Promise<void> {
  const found = await runCommand({ program: "sh", args: ["-c", "command -v micromamba"] });
  dockerTest(name, async (test) => {
    const plugin = CHOSEN ?? `${await cachedRoot("compose", BUILD)}/compose/bin/docker-compose`;
    await runTrials(test, trials, plugin);
  }, found.code === 0 || CHOSEN ? undefined : "micromamba");
}

/** Runs each trial as a step. Words after `--` select trials. `plugin` replaces Debian's Compose. */
export async function runTrials(test: Deno.TestContext, trials, plugin = CHOSEN): Promise<void> {
  await using host = await bootDockerHost(plugin ? [plugin] : []);
  if (plugin) {
    await host.sh(`install -D ${plugin} /usr/local/lib/docker/cli-plugins/docker-compose`);
  }
  await host.sh(IMAGES);
  const project = new TestProject(host);
  for (const [name, trial] of Object.entries(trials)) {
    if (Deno.args.length > 0 && !Deno.args.some((word) => name.includes(word))) continue;
    await test.step(name, async () => {
      // A new member remembers no earlier project.
      await host.sh("systemctl stop member || true; rm -rf /var/lib/member");
      await Promise.all([project.reset(), startMembers([host])]);
      await trial(project);
    });
  }
}
