/**
 * The part of a daemon for `gcheck secret`: the replicated map, this node's values, and the survey of
 * the other members.
 * @module
 */
import type { SecretService } from "./api/secret_requests.ts";
import type { Entry } from "../gossip/replication/entry.ts";
import type { ReplicatedMap } from "../gossip/replication/replicated_map.ts";
import {
  isSecretName,
  readSecretDefinition,
  SECRET_NAME_RULE,
  SECRET_NAMES_MAX,
  SECRETS,
  SECRETS_MAX,
} from "../operations/secrets/entry.ts";
import { SecretKeeper } from "../operations/secrets/keeper.ts";
import { SecretSurvey } from "../operations/secrets/survey.ts";
import { authorRecord } from "../model/views/author.ts";
import { formatTargetFlags } from "../model/views/secret_model.ts";
import type { Core } from "./core.ts";

/** The secrets of one daemon. */
export interface DaemonSecrets extends SecretService {
  readonly keeper: SecretKeeper;
}

/** Opens the map and the stored values. Raises `StoreError` and `WireError`. */
export function openSecrets(core: Core): DaemonSecrets {
  const { node, events, common, forgotten, resources: { name, runtime, trust, wasMoved } } = core;
  const map: ReplicatedMap = common.replication.map({
    name: SECRETS,
    maxKeys: SECRET_NAMES_MAX,
    byOperators: true,
    refusal: findProblem,
    writeRefusal: ({ key, value }) =>
      value && map.entries().filter((each) => each.value && each.key !== key).length >= SECRETS_MAX
        ? `there are ${SECRETS_MAX} secrets already, the maximum: remove one`
        : undefined,
  });
  map.onChange((entry) => {
    const { key: secret, counter: version, writer: origin, author } = entry;
    const target = readSecretDefinition(entry)?.target;
    const change = target ? "set" : "removed";
    const fields = { version, origin, target: target && formatTargetFlags(target) };
    common.log.write("info", "secret_changed", `secret ${secret} was ${change}`, fields);
    const by = { signer: trust.signerOf(entry), author: author && authorRecord(author) };
    trust.secretChanged({ change, secret, ...fields, ...by });
  });
  const isEncrypted = () => core.isEncrypted;
  const keeper = new SecretKeeper({
    ...common,
    map,
    trust,
    isEncrypted,
    store: runtime.secretStore?.({ name }),
    readOwnFiles: runtime.readSecrets,
    isLeaving: () => forgotten.isLeaving,
    wasMoved,
  });
  const survey = new SecretSurvey({ ...common, map, trust, peers: node.peers });
  forgotten.onLeavingChange(() => keeper.review());
  events.on("member_changed", (member) => survey.memberChanged(member.name));
  events.on("tags_changed", () => {
    survey.memberChanged(name);
    keeper.review();
  });
  return { keeper, survey, isEncrypted };
}

function findProblem(entry: Entry): string | undefined {
  if (!isSecretName(entry.key)) return `the name of a secret has ${SECRET_NAME_RULE}`;
  return entry.value && !readSecretDefinition(entry) ? "its value is malformed" : undefined;
}
