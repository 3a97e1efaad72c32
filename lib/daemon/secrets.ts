/**
 * The part of a daemon for `gcheck secret`, and for the receivers of `gcheck notify set`. Each has a replicated
 * map, this node's values, and a survey of the other members.
 * @module
 */
import type { SecretService } from "./api/secret_requests.ts";
import { UsageError } from "../base/errors.ts";
import { RECEIVER_STORE_DIRECTORY } from "../base/platform/secret_store.ts";
import type { Entry } from "../gossip/replication/entry.ts";
import type { ReplicatedMap } from "../gossip/replication/replicated_map.ts";
import { RECEIVERS_MAX } from "../monitoring/alerts/receiver_settings.ts";
import { parseSharedReceiver } from "../monitoring/alerts/shared_receivers.ts";
import {
  isSecretName,
  labelSecret,
  readSecretDefinition,
  RECEIVERS,
  SECRET_NAME_RULE,
  SECRET_NAMES_MAX,
  SECRETS,
  SECRETS_MAX,
} from "../operations/secrets/entry.ts";
import { type KeeperOptions, SecretKeeper } from "../operations/secrets/keeper.ts";
import { RECEIVER_CALLS, SECRET_CALLS } from "../operations/secrets/methods.ts";
import { SecretSurvey } from "../operations/secrets/survey.ts";
import { authorRecord } from "../model/views/author.ts";
import { formatTargetFlags } from "../model/views/secret_model.ts";
import type { Core } from "./core.ts";

/** The secrets of one daemon. */
export interface DaemonSecrets extends SecretService {
  readonly keeper: SecretKeeper;
  readonly receivers: StoredReceivers;
}

/** One collection of values. */
interface StoredValues {
  readonly map: ReplicatedMap;
  readonly keeper: SecretKeeper;
  readonly survey: SecretSurvey;
}

/** The receivers of `gcheck notify set` on one daemon. */
export interface StoredReceivers extends StoredValues {
  /** The names that this member's configuration has, which take precedence. */
  localNames: readonly string[];
}

/** How the two collections differ. */
interface Collection extends
  Pick<
    KeeperOptions,
    "collection" | "methods" | "records" | "store" | "readOwnFiles" | "findFault"
  > {
  readonly max: number;
}

/** Opens the maps and the stored values. Raises `StoreError` and `WireError`. */
export function openSecrets(core: Core): DaemonSecrets {
  const { common: { records }, resources: { name, runtime } } = core;
  const { keeper, survey } = openCollection(core, {
    collection: SECRETS,
    max: SECRETS_MAX,
    methods: SECRET_CALLS,
    records: { outside: records("secrets.outside"), lost: records("secrets.lost") },
    store: runtime.secretStore?.({ name }),
    readOwnFiles: runtime.readSecrets,
  });
  const receivers: StoredReceivers = {
    localNames: [],
    ...openCollection(core, {
      collection: RECEIVERS,
      // One is the heartbeat.
      max: RECEIVERS_MAX + 1,
      methods: RECEIVER_CALLS,
      records: { outside: records("receivers.outside"), lost: records("receivers.lost") },
      store: runtime.secretStore?.({ name, folder: RECEIVER_STORE_DIRECTORY }),
      readOwnFiles: () => {
        const files = new Map(receivers.localNames.map((each) => [each, ""]));
        return Promise.resolve({ directories: [], files });
      },
      findFault: findReceiverFault,
    }),
  };
  return {
    keeper,
    survey,
    receivers,
    isEncrypted: () => core.isEncrypted,
    requiresSignatures: () => core.resources.trust.requiresSignatures,
  };
}

function openCollection(core: Core, { max, ...options }: Collection): StoredValues {
  const { node, events, common, forgotten, resources: { name, trust, wasMoved } } = core;
  const { collection, methods } = options;
  const map: ReplicatedMap = common.replication.map({
    name: collection,
    maxKeys: SECRET_NAMES_MAX,
    byOperators: true,
    refusal: findProblem,
    writeRefusal: ({ key, value }) =>
      value && map.entries().filter((each) => each.value && each.key !== key).length >= max
        ? `there are ${max} ${collection} already, the maximum: remove one`
        : undefined,
  });
  map.onChange((entry) => {
    const { key, counter: version, writer: origin, author } = entry;
    const secret = labelSecret(collection, key);
    const target = readSecretDefinition(entry)?.target;
    const change = target ? "set" : "removed";
    const fields = { version, origin, target: target && formatTargetFlags(target) };
    common.log.write("info", "secret_changed", `secret ${secret} was ${change}`, fields);
    const by = { signer: trust.signerOf(entry), author: author && authorRecord(author) };
    trust.secretChanged({ change, secret, ...fields, ...by });
  });
  const keeper = new SecretKeeper({
    ...common,
    ...options,
    map,
    trust,
    isEncrypted: () => core.isEncrypted,
    isLeaving: () => forgotten.isLeaving,
    wasMoved,
  });
  const survey = new SecretSurvey({ ...common, map, methods, trust, peers: node.peers });
  forgotten.onLeavingChange(() => keeper.review());
  events.on("member_changed", (member) => survey.memberChanged(member.name));
  events.on("tags_changed", () => {
    survey.memberChanged(name);
    keeper.review();
  });
  return { map, keeper, survey };
}

function findProblem(entry: Entry): string | undefined {
  if (!isSecretName(entry.key)) return `the name of a secret has ${SECRET_NAME_RULE}`;
  return entry.value && !readSecretDefinition(entry) ? "its value is malformed" : undefined;
}

/** The parser's message may quote a part of the value, and every token may read a member's reason. */
function findReceiverFault(name: string, value: string): string | undefined {
  try {
    parseSharedReceiver(name, value);
    return undefined;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return "it runs a command, or has a setting that this member's release does not accept";
  }
}
