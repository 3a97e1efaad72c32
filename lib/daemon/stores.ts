/**
 * The stores of a daemon: the replicated and durable state that its other parts read. A store calls
 * none of these parts; it publishes its changes as events, or has listeners.
 * @module
 */
import { Tokens } from "../operations/security/tokens/tokens.ts";
import { fingerprint } from "../operations/security/allowed_signers.ts";
import { readBatchSignature } from "../operations/security/batch_signature.ts";
import { KeyListFollower } from "../operations/security/key_list_follower.ts";
import { matchesTarget } from "../model/target.ts";
import { TimerSet } from "../base/platform/timer_set.ts";
import { Boot } from "../operations/schedules/boot.ts";
import { Catalog } from "../operations/schedules/catalog.ts";
import { DeploymentStore } from "../operations/deployments/store.ts";
import { Drains } from "../operations/drains/drains.ts";
import { Silences } from "../monitoring/silences/silences.ts";
import { authorRecord } from "../model/views/author.ts";
import { describeSilencedMembers } from "../model/views/text/silence_scopes.ts";
import { silenceText, summarizeSilence } from "../model/views/text/silences.ts";
import { isoSeconds } from "../model/views/text/times.ts";
import type { Core } from "./core.ts";
import { guardLimits } from "./limit_guard.ts";
import { type DaemonSecrets, openSecrets } from "./secrets.ts";
import type { ReplicatedMap } from "../gossip/replication/replicated_map.ts";
import { openVersions } from "../operations/deployments/versions.ts";
import { openOrigins } from "../operations/deployments/origins.ts";
import { Originals } from "../checks/runner/originals.ts";
import { Restorations } from "../operations/schedules/restoration.ts";

/** The stores of one daemon. */
export class Stores {
  readonly #bootTimers: TimerSet;

  readonly silences: Silences;
  readonly drains: Drains;
  readonly tokens: Tokens;
  /** The lists of `gcheck keys trust`. */
  readonly keyLists: KeyListFollower;
  readonly secrets: DaemonSecrets;
  readonly deployments: DeploymentStore;
  readonly originals: Originals;
  /** The definitions and controls of the schedules. */
  readonly catalog: Catalog;
  /** The earlier versions of the schedules, and the files that they came from. */
  readonly history: Readonly<Record<"versions" | "origins", ReplicatedMap>>;
  /** Whether the machine has finished booting. */
  readonly boot: Boot;

  /** Opens the stores. Raises `StoreError` and `WireError`. */
  constructor(core: Core) {
    const { node, events, common, resources: { name, runtime } } = core;
    const { mayDecide } = guardLimits(core);
    this.silences = openSilences(core);
    this.drains = new Drains({
      ...common,
      isMember: (member) => member === name || node.membership.member(member) !== undefined,
    });
    this.drains.onChange((member) => member === name && events.publish({ type: "holds_changed" }));
    this.tokens = openTokens(core);
    this.keyLists = followKeyLists(core);
    this.secrets = openSecrets(core);
    this.deployments = new DeploymentStore({
      ...common,
      self: name,
      mayDecide,
      nameSigner(record, key) {
        const { publicKey } = readBatchSignature(record.signature) ?? {};
        return publicKey && fingerprint(publicKey) === key
          ? core.resources.trust.signerOf(record)
          : undefined;
      },
    });
    this.originals = new Originals(common.records("run.originals"), common.clock);
    const restorations = new Restorations(common.records("schedules.restored"), this.originals);
    this.catalog = new Catalog({ ...common, self: name, verdicts: this.deployments, restorations });
    this.history = {
      versions: openVersions(common.replication, this.deployments, this.catalog),
      origins: openOrigins(common.replication),
    };
    const timers = new TimerSet(common.timers);
    this.#bootTimers = timers;
    this.boot = new Boot(
      { ...common, timers, host: runtime.host, bootId: runtime.machine?.bootId },
      this.catalog.all().map((schedule) => schedule.name),
    );
  }

  /** Ends the timers of the stores. They can still be read. */
  close(): void {
    this.silences.close();
    this.keyLists.close();
    this.secrets.keeper.close();
    this.secrets.receivers.keeper.close();
    this.#bootTimers.close();
  }
}

function openSilences(
  { node, events, common, resources: { trust } }: Core,
): Silences {
  return new Silences({
    ...common,
    alive: common.members.alive,
    self: common.members.asTarget,
    others: () => node.peers.peers(),
    onChange: () => events.publish({ type: "holds_changed" }),
    onEdit(entry, silence) {
      const { hash: id, writer: origin } = entry;
      const { id: name, createdAtMs: atMs, author: user, comment, schedule, check } = silence;
      const { kind, nodes, target: where, removed, endsDrain } = silence;
      const change = removed ? "removed" : "added";
      // An older entry names the author only in its value.
      const inValue = { atMs, user: user || undefined, comment: comment || undefined };
      const author = entry.author ?? (change === "added" ? inValue : undefined);
      const { signer } = trust.judgeEntry(entry);
      // Use UTC, because this string is stored and read in other time zones.
      const detail = silenceText({ ...silence, comment: "" }, isoSeconds);
      const by = { origin, signer, author: author && authorRecord(author) };
      trust.silenceChanged({ change, silence: name, detail, ...by });
      const changesNothing = removed
        ? silence.isReplaced || nodes?.length === 0
        : silence.replaces ?? endsDrain;
      if (changesNothing) return;
      const edit = { name, change, id, origin, signer, author, schedule, check };
      const event = {
        type: "edited",
        kind: "silence",
        ...edit,
        targets: [{ nodes, where }],
      } as const;
      if (endsDrain) {
        const subject = `ends the drain of ${describeSilencedMembers(silence)}`;
        events.publish({ ...event, detail: subject, silence: { kind: "drain_end", subject } });
      } else events.publish({ ...event, detail, silence: summarizeSilence(silence) });
      if (!removed || kind !== "maintenance") return;
      if (!matchesTarget({ nodes, where }, common.members.asTarget())) return;
      events.publish({ type: "maintenance_removed" });
    },
  });
}

function followKeyLists({ cluster, events, common, resources: { trust } }: Core): KeyListFollower {
  const follower = new KeyListFollower({
    ...common,
    trust,
    self: common.members.asTarget,
    cluster: () => cluster.id,
    onKeysChange: () => events.publish({ type: "trust_changed" }),
  });
  for (const type of ["caught_up", "tags_changed", "trust_changed"] as const) {
    events.on(type, () => follower.review());
  }
  return follower;
}

function openTokens({ node, common, resources: { trust } }: Core): Tokens {
  const { replication, clock, timers, log } = common;
  return new Tokens({
    own: trust.token?.token,
    replication,
    isAlone: () =>
      node.unjoinedPeers().length === 0 &&
      node.peers.peers().every(({ runsGossipcheck, state }) =>
        !runsGossipcheck || state === "left"
      ),
    refusal: trust.trustsPeers
      ? undefined
      : "this node accepts traffic that is not encrypted, so anyone on the network could add a " +
        "token: named tokens need a cluster key (-keyring-file, without -plaintext)",
    judge: (entry) => trust.judgeEntry(entry),
    onChange: (changed) => {
      const { change, name, ...fields } = changed;
      log.write("info", `token_${change}`, `token ${name} was ${change}`, fields);
      trust.tokenChanged(changed);
    },
    clock,
    timers,
  });
}
