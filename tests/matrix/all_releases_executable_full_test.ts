/** Each way to install a release, with good releases and with each kind of bad one. */
import { bootDockerHosts, dockerTest, startMembers } from "../support/hosts/docker_host.ts";
import { ReleaseTrial } from "./trial.ts";
import { WAYS } from "./ways.ts";

for (const way of Object.keys(WAYS)) {
  dockerTest(`releases by ${way}`, async (t) => {
    await using hosts = await bootDockerHosts(["web-1", "web-2"]);
    await startMembers(hosts.all);
    const trial = new ReleaseTrial(hosts.all, way, 15);
    await trial.install();
    await t.step("good", () => trial.deployGood());
    await t.step("good beside noise", () => trial.deployBesideNoise());
    for (const flaw of ["half-installed", "does not start", "dies", "unhealthy"] as const) {
      if (!await t.step(flaw, () => trial.deployBad(flaw))) await trial.install();
    }
  });
}
