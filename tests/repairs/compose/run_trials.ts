/**
 * Runs trials of `compose` on one Docker host.
 * @module
 */
import { bootDockerHost, startMembers } from "../../support/hosts/docker_host.ts";
import { IMAGES, TestProject } from "./project.ts";

/** Runs each trial as a step. Words after `--` select trials. `plugin` replaces Debian's Compose. */
export async function runTrials(test: Deno.TestContext, trials, plugin?: string): Promise<void> {
  await using host = await bootDockerHost(plugin ? [plugin] : []);
  if (plugin) await host.sh(`install -D -t /usr/local/lib/docker/cli-plugins ${plugin}`);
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
