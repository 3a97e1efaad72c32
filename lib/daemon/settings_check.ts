/**
 * Checks the settings of a daemon and the files that they name, without starting it.
 * @module
 */
import { CHECK_TYPES } from "../checks/registry.ts";
import { encodeMeta } from "../gossip/swim/meta.ts";
import { clusterEnvelope } from "./network/keyring_source.ts";
import { clientToken } from "../operations/security/tokens/client_token.ts";
import { TrustGate } from "../operations/security/gate.ts";
import { nodePolicy } from "../operations/security/node_policy.ts";
import { checkClientAccess } from "./client_access.ts";
import { checkClusterState } from "./cluster.ts";
import type { DaemonOptions, DaemonRuntime } from "./settings.ts";
import { httpTlsPort } from "./tls_port.ts";

/** Reads tags, keys, token and policy as a start does, and writes nothing. Raises `UsageError`. */
export function checkSettings(settings: DaemonOptions, runtime: DaemonRuntime): void {
  const { readRulesFile, clock, random } = runtime;
  encodeMeta(settings.tags);
  clusterEnvelope(settings, runtime);
  checkClusterState(settings, runtime);
  httpTlsPort(settings, runtime)?.read();
  nodePolicy(settings, { readRulesFile, knownTypes: CHECK_TYPES });
  new TrustGate({ file: settings.trustedKeysFile, readRulesFile, clock });
  checkClientAccess(settings, runtime);
  const files = {
    read: runtime.readSecretFile,
    create: runtime.createSecretFile,
    removeUnfinished: runtime.removeUnfinishedSecretFile,
  };
  clientToken({ named: settings.tokenFile, own: undefined, files, random });
}
