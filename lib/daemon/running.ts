/**
 * The part of a daemon that runs checks and actions, for batches and for schedules.
 * @module
 */
import { PARALLEL_PER_CORE } from "../base/limits.ts";
import type { NodeValues } from "../checks/variables/node.ts";
import { connectsBack, serveConnectBack } from "../gossip/identity/connect_back.ts";
import { matchesTarget } from "../model/target.ts";
import { CheckMemories } from "../checks/runner/check_memories.ts";
import { PathMarks } from "../checks/runner/path_marks.ts";
import { PrivateLog } from "../checks/runner/private_log.ts";
import { ReplacedFiles } from "../checks/runner/replaced_files.ts";
import { Runner } from "../checks/runner/runner.ts";
import { shareFiles } from "../base/platform/file_shares.ts";
import {
  FINGERPRINT_DIRECTORY,
  PRIVATE_LOG_FILE,
  PURGED_DIRECTORY,
  WRITES_DIRECTORY,
} from "../base/platform/folders.ts";
import type { DetachedActions } from "../base/platform/host.ts";
import { CHANGE_RECORDS, OWED_RECORDS } from "../base/platform/records.ts";
import type { Core } from "./core.ts";
import type { Stores } from "./stores.ts";
import { type Spreading, startSpreading } from "./spreading.ts";

const UNSIGNED_MEMBERS = "this node has -trusted-keys, and the names and tags of members are not " +
  "signed; to list them anyway, start it with -allow-member-lists";

/** The runner that batches and schedules share, and what it needs of this node. */
export interface Running {
  readonly runner: Runner;
  readonly memories: CheckMemories;
  readonly replaced: ReplacedFiles;
  /** Undefined without a state directory. */
  readonly spreading: Spreading | undefined;
  /** Undefined without a state directory. */
  readonly detached: DetachedActions | undefined;
  /** The values of this node that check files may use. */
  readonly values: () => NodeValues;
}

/** Creates the runner of a daemon. */
export function createRunner(core: Core, stores: Stores): Running {
  const { node, common, resources } = core;
  const { boot } = stores;
  const spreading = startSpreading(core, stores);
  const { name, settings, runtime, trust, facts } = resources;
  const { checks } = shareFiles(runtime.openFilesMax);
  const detached = runtime.detachedActions({ name });
  const finished = async () => {
    if (await boot.isBooting()) await boot.finished;
  };
  const memories = new CheckMemories(common.records("run.check_memories"));
  const replaced = new ReplacedFiles({ ...common, records: common.records("run.replaced_files") });
  const { keeper } = stores.secrets;
  const marks = new PathMarks({
    records: common.records("run.path_marks"),
    host: runtime.host,
    timers: common.timers,
    digest: (text) => keeper.digest(text),
  });
  const path = runtime.stateFile({ name, file: PRIVATE_LOG_FILE });
  const privateLog = path === undefined
    ? undefined
    : new PrivateLog({ node: name, path, open: runtime.openAppendFile, clock: common.clock });
  serveConnectBack(common.calls, node.membership);
  const runner = new Runner({
    host: runtime.host,
    clock: common.clock,
    timers: common.timers,
    stalls: common.lag,
    maxParallel: settings.maxParallel ?? Math.min(PARALLEL_PER_CORE * runtime.cores, checks),
    detached,
    owedActions: common.records(OWED_RECORDS),
    pathOrder: common.records("run.path_order"),
    serviceChanges: common.records(CHANGE_RECORDS),
    endActions: runtime.endActions,
    peers: {
      listAlive: () =>
        node.peers.peers().flatMap(({ name, state }) => state === "alive" ? name : []),
      connectsBack: (member) => connectsBack(common.calls, member),
    },
    memories,
    replaced,
    originals: stores.originals,
    marks,
    privateLog,
    artifacts: spreading?.access,
    writer: {
      command: runtime.writerCommand ?? [],
      store: runtime.chunkFiles?.({ name })?.directory,
      records: runtime.stateFile({ name, file: WRITES_DIRECTORY }),
      fingerprints: runtime.stateFile({ name, file: FINGERPRINT_DIRECTORY }),
    },
    boot: { id: runtime.machine?.bootId, finished },
    async readSecrets(names, versions) {
      const written = await marks.listValues();
      const files = await keeper.read(names, versions);
      return { ...files, others: [...files.others ?? [], ...written] };
    },
    ownPaths: runtime.ownPaths,
    policy: trust.policy,
    self: common.members.asTarget,
    startPhase: common.startPhase,
    purge: {
      values: () => values(),
      archive: runtime.stateFile({ name, file: PURGED_DIRECTORY }),
      listSchedules() {
        if (common.startPhase.pending) return undefined;
        const self = common.members.asTarget();
        return stores.catalog.all().map((
          { name, isUnreadable, definition: { checks, target } },
        ) => (
          { name, checks, isUnreadable, isTargeted: matchesTarget(target, self) }
        ));
      },
    },
    listMembers() {
      if (trust.requiresSignatures && !core.allowsMemberLists) {
        return { refusal: UNSIGNED_MEMBERS };
      }
      // A node that has stopped waiting for its peers still knows none of them.
      const isIncomplete = common.startPhase.pending || node.unjoinedPeers().length > 0;
      return isIncomplete ? undefined : common.members.listed();
    },
  });
  void runner.sweep();
  const values = (): NodeValues => {
    const { address: { host }, tags } = node.peers.self;
    const env = runtime.checkVariables ?? new Map();
    return { node: new Map([["name", name], ["address", host]]), tags, facts: facts.facts, env };
  };
  return { runner, memories, replaced, spreading, detached, values };
}
