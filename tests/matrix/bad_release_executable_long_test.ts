/** One bad release for some of the ways to install it. `all_releases.ts` has all pairs. */
import { bootDockerHosts, dockerTest, startMembers } from "../support/hosts/docker_host.ts";
import { sample } from "../support/seeds.ts";
import { type Flaw, ReleaseTrial } from "./trial.ts";
import { WAYS } from "./ways.ts";

/** In any other way, the release dies after its start. */
const FLAWS: Record<string, Flaw> = {
  "restart-after": "unhealthy",
  "file-action": "half-installed",
  git: "half-installed",
  pip: "does not start",
};

dockerTest("a bad release is caught, however it is installed", async (t) => {
  await using hosts = await bootDockerHosts(["web-1", "web-2"]);
  await startMembers(hosts.all);
  for (const way of sample(Object.keys(WAYS), 3)) {
    const flaw = FLAWS[way] ?? "dies";
    await t.step(`${way}: ${flaw}`, async () => {
      const trial = new ReleaseTrial(hosts.all, way, 6);
      await trial.install();
      await trial.deployBad(flaw).finally(() => trial.remove());
    });
  }
});
