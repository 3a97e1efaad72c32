/**
 * Good releases and each kind of bad one. The ways are divided among files, which run side by side.
 * @module
 */
import { bootDockerHosts, dockerTest, startMembers } from "../support/hosts/docker_host.ts";
import { ReleaseTrial } from "./trial.ts";
import { WAYS } from "./ways.ts";

const FILES = 3;

/** Registers the tests of every third way, from the one at this index on. */
export function testReleases(first: number): void {
  for (const way of Object.keys(WAYS).filter((_, index) => index % FILES === first)) {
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
}
