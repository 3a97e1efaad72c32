/**
 * How long a failure takes from the start of its run into the status on another node.
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { ApiClient } from "../../lib/daemon/api/api_client.ts";
import type { MemberStatus } from "../../lib/model/views/fleet_model.ts";
import { startCluster } from "../support/cluster.ts";
import { pause } from "../support/faults/soak_batches.ts";
import { median, type Section } from "./figure.ts";
import { Client } from "../../lib/daemon/api/client.ts";
import { DenoNetwork } from "../../lib/base/deno/net/network.ts";
import { DenoTimers } from "../../lib/base/deno/runtime.ts";
import { DenoRandom } from "../../lib/base/deno/runtime.ts";
import { splitHostPort } from "../../lib/base/address.ts";
import { tokenNamedByDaemon } from "../../lib/cli/find_token.ts";
import { readSecretFile } from "../../lib/base/deno/storage/secret_file.ts";

const ROUNDS = 8;
const POLL_MS = 20;

/** The section `status`. */
export const STATUS: Section = {
  name: "status",
  measure: async (tell) => {
    await using cluster = await startCluster({ size: 5 });
    const path = cluster.path("data-{{node.name}}");
    const file = cluster.writeChecks("checks.json", { data: { type: "file_exists", path } });
    const added = await cluster.origin.gcheck([
      "schedule",
      "add",
      "base",
      "-every=1s",
      `-file=${file}`,
    ]);
    assertEquals(added.code, 0, added.stdout + added.stderr);
    const client = new Client({
      network: new DenoNetwork(),
      timers: new DenoTimers(),
      random: new DenoRandom(),
      server: splitHostPort(cluster.origin.clientAddress),
      timeoutMs: 30_000,
      findToken: (file) => tokenNamedByDaemon(file, readSecretFile),
    });
    const api = new ApiClient((request) => Array.fromAsync(client.request(request)));
    const until = async (name: string, standing: string): Promise<MemberStatus> => {
      for (let poll = 0;; poll++) {
        assert(poll < 1_000, `${name} does not become ${standing}`);
        const { members } = await api.status();
        const member = members.find((each) => each.name === name);
        if (member?.standing === standing) return member;
        await pause(POLL_MS);
      }
    };
    const delaysMs: number[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      const { name } = cluster.node(1 + round % 4);
      Deno.writeTextFileSync(cluster.path(`data-${name}`), "");
      await until(name, "ok");
      Deno.removeSync(cluster.path(`data-${name}`));
      const { runs } = await until(name, "failing");
      delaysMs.push(Date.now() - runs[0]!.checks[0]!.sinceMs);
    }
    const what = "from a failing run to the status on another node, 5 nodes";
    tell({ what: `${what}, median`, value: median(delaysMs), unit: "ms" });
    tell({ what: `${what}, longest of ${ROUNDS}`, value: Math.max(...delaysMs), unit: "ms" });
  },
};
