/** The part of `test:profiles` that runs for each change. */
import { containerTest } from "../support/hosts/container_checks.ts";
import { tryFirewall, trySshd } from "./access.ts";
import { addClient, PROFILES } from "./profiles.ts";
import { startMember } from "./role_runs.ts";
import { rolesRoot } from "./roles_root.ts";

containerTest(
  "the firewall and sshd let a client in, with the defaults of Ubuntu",
  async (host) => {
    await host.sh(PROFILES.Ubuntu);
    await startMember(host);
    await addClient(host);
    await tryFirewall(host);
    await trySshd(host);
  },
  { boot: true, root: rolesRoot },
);
