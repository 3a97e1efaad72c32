/**
 * Deployments whose client dies.
 * @module
 */
import { existsSync } from "node:fs";
import { assert } from "@std/assert";
import { eventually } from "../../support/process.ts";
import type { Feature } from "../feature.ts";
import type { Lab } from "../lab.ts";
import type { Member } from "../member.ts";
import { signed } from "./trust.ts";

/**
 * Right before the faults of each round, a bad release reaches its canary, and the client is killed. The
 * members must roll it back by themselves. The last round deploys a good release.
 */
export function deploys(lab: Lab): Feature {
  let wanted = "good 1";
  /** The members that had a release when a round began. A rollback must not leave them without one. */
  const served = new Set<Member>();
  const read = (member: Member) =>
    existsSync(member.file("release")) ? Deno.readTextFileSync(member.file("release")) : "nothing";
  const command = (content: string) => {
    const path = lab.path("host", "release");
    const role = lab.write("release.json", {
      file: { type: "file_equals", path, content, mode: "0644", repair: true },
      works: { type: "file_contains", path, check: "good", depends_on: "file" },
    });
    return signed(lab, "deploy", role, "-nodes=*", "-every=10s", "-batch-size=1,100%");
  };
  const deploy = async (...flags: string[]) =>
    void await lab.running[0]!.gcheck([...command(wanted), ...flags], [0, 3]);
  return {
    async start() {
      // The judge knows neither the repairs of a deployment nor its warning.
      const silence = ["silence", "add", "-schedule=release", "-hold=alerts", "-for=1d"];
      await lab.running[0]!.gcheck(signed(lab, ...silence), [0, 3]);
      await deploy();
    },
    async disturb(round) {
      for (const member of lab.running) if (read(member) !== "nothing") served.add(member);
      const bad = `bad ${round}`;
      await using client = lab.running[0]!.startClient(command(bad));
      const findCanary = () => lab.members.find((member) => read(member) === bad);
      await eventually(
        () => assert(findCanary(), [...client.stdout.all, ...client.stderr.all].join("\n")),
        { intervalMs: 100, timeoutMs: 240_000 },
      );
      lab.note(`release "${bad}" reaches ${findCanary()?.name}, and its client dies`);
      await client.stop("SIGKILL");
    },
    fix() {
      wanted = "good 2";
      // Other features have broken checks for good during the first bad release, which the deploy must suspect.
      return deploy("-judge-all=false");
    },
    lacks() {
      const isReachable = ({ name }: Member) =>
        !lab.evidence.outages.some(({ node, untilMs }) => node === name && untilMs === undefined);
      return lab.running.filter((member) => isReachable(member) && read(member) !== wanted)
        .filter((member) => wanted === "good 2" || served.has(member) || read(member) !== "nothing")
        .map((member) => `${member.name} has the release "${read(member)}", not "${wanted}"`);
    },
  };
}
