/**
 * The requests of the client protocol and their replies. The types, codecs, authorization and release
 * checks are all derived from these two tables. The handlers are in `request_handler.ts`, so that
 * `gcheck` does not load them.
 * @module
 */
import type { Release } from "../../base/features.ts";
import type { Role } from "../../operations/security/tokens/caller.ts";
import {
  CHECKS_MAX,
  INPUT_MAX_BYTES,
  INPUT_PART_BYTES,
  REASON_MAX_BYTES,
} from "../../base/limits.ts";
import {
  boolean,
  bytes,
  type Codecs,
  count,
  list,
  optional,
  record,
  text,
  type Values,
} from "../../base/msgpack_codec.ts";
import { ENTRY, ENTRY_NAME } from "../../gossip/replication/entry.ts";
import {
  DEPLOYMENT_VIEW,
  MEMBER_ANSWER,
  REPORT_QUERY,
} from "../../operations/deployments/report.ts";
import { AVAILABILITY_ROW, EVENT, PERIOD } from "../../monitoring/collectors/codec.ts";
import { AMOUNT } from "../../model/amount.ts";
import { CHECK, FIELD_NAME } from "../../model/check_codec.ts";
import { FETCH_END, FETCH_PART_BYTES } from "../../model/fetch.ts";
import { ID_CHARACTERS } from "../../model/id.ts";
import { BATCH_ID_TEXT } from "../../model/id_codec.ts";
import { ORDER } from "../../model/order.ts";
import { PRECEDENCE } from "../../model/precedence.ts";
import { NODE_PATTERNS, TARGET } from "../../model/target.ts";
import {
  ERROR_CODE,
  LINES,
  MEMBER_STATUS,
  NOTICE,
  PROGRESS,
  RECEIPT,
  RECEIVER_TEST,
  ROLE,
  ROLLOUT,
  SILENCE_INFO,
  TOKEN_INFO,
} from "./message_parts.ts";
import { CHUNK_BYTES, CHUNK_RECORD, MEMBER_PULL } from "../../model/artifact.ts";
import { REPLACED_FILE } from "../../model/replaced_file_codec.ts";
import { SALTED_VALUE, SIGNED_COMPARISON } from "../../operations/secrets/entry.ts";
import { SIGNED_GRANT } from "../../operations/secrets/grant.ts";
import { DEPLOYMENT_RECORD } from "../../operations/deployments/history_codec.ts";
import {
  KEY_LIMITS,
  KEY_NAMES,
  PUBLIC_KEYS,
  type TrustingMembers,
} from "../../operations/security/key_survey.ts";
import { admin, open, type Visibility } from "../../model/visibility.ts";
import { FREE_TEXT, NODE_NAME, TIME } from "../../model/value_codecs.ts";
import { BATCH_END, BATCH_INFO, BATCH_STATE, MEMBER_INFO } from "../../model/views/read_model.ts";
import { SCHEDULE_INFO } from "../../model/views/schedule_model.ts";
import { SECRET_INFO } from "../../model/views/secret_model.ts";
import { PASSING_MEMBERS, QUERY, RUN_STATE } from "../../model/views/fleet_model.ts";

/** The most names in `entriesOf`. A cluster cannot have that many schedules. */
export const ENTRY_NAMES_MAX = 256;

/** Maximum chunks in one `offer_pieces`. */
export const OFFERED_MAX = 512;

/** The definition of a request. */
export interface RequestDefinition<FieldCodecs, Early, Last> {
  /** The lowest role that may make it. */
  readonly role: Role;
  /** The release that added it, if that is newer than `OLDEST_PEER`. */
  readonly since?: Release;
  /** The release of each field that is newer than the request and than `OLDEST_PEER`. */
  readonly addedFields?: Readonly<Record<string, Release>>;
  /** The codecs of its fields. */
  readonly fields: FieldCodecs;
  /** The replies that may come, any number of times, before the last one. */
  readonly replies?: readonly Early[];
  /** The last reply, unless that is `error`. */
  readonly last: Last;
  /** Set if it stores an entry, and replies only when the members have confirmed it. A timeout undoes nothing. */
  readonly writes?: true;
  /** What it changes, for the audit log. Absent if it only reads, or is recorded as a batch. */
  readonly changes?: (request: Values<FieldCodecs>) => string;
}

/** The requests, by their `type`. */
export const REQUESTS = {
  /** Sends a batch. If `wait` is false, `accepted` is the only reply. */
  check: request({
    role: "check",
    fields: {
      /** The batch. */
      order: ORDER,
      /** The size of a random sample of the target. If absent, the whole target runs the batch. */
      limit: optional(AMOUNT),
      /** The stages of a roll-out. If absent, all members start at once. */
      rollout: optional(ROLLOUT),
      /** Whether to leave out members that are failed or suspect. Default false. */
      aliveOnly: optional(boolean),
      /** Whether to follow the batch until it is settled. */
      wait: boolean,
      /** Whether to also send `lines` replies for commands that have the field `follow`. Default false. */
      follow: optional(boolean),
    },
    replies: ["accepted", "state", "progress", "lines"],
    last: "settled",
  }),
  /** Lists the members, the daemon's own node among them. */
  members: request({
    role: "view",
    fields: {},
    replies: ["members"],
    last: "settled",
  }),
  /** Lists the batches that the daemon remembers. */
  batches: request({
    role: "view",
    fields: {
      /** Only batches issued from this Unix time on, in milliseconds; more are then listed. */
      sinceMs: optional(count()),
      /** Only batches for members with these names or patterns, and counts over these members. */
      nodes: optional(NODE_PATTERNS),
    },
    last: "batches",
  }),
  /** Reads the progress of all members of a batch. Error: `unknown_batch`. */
  results: request({
    role: "view",
    fields: {
      /** The whole id. */
      batchId: BATCH_ID_TEXT,
      /** Whether to follow the batch until it is settled. Default false. */
      wait: optional(boolean),
      /** A prefix of an id, in place of `batchId`. It selects the newest batch in memory that matches. */
      idStart: optional(text({ min: 1, max: ID_CHARACTERS })),
    },
    replies: ["accepted", "state", "progress"],
    last: "settled",
  }),
  /** Cancels a batch on every node; idempotent. Error: `unknown_batch`. */
  cancel: request({
    role: "check",
    fields: { batchId: BATCH_ID_TEXT },
    last: "done",
    changes: ({ batchId }) => batchId,
  }),
  /** Stores a part of a command's input for the members to fetch. */
  put_input: request({
    role: "admin",
    fields: {
      /** SHA-256 of the whole input, in hexadecimal. */
      sha256: text({ min: 64, max: 64 }),
      /** The number of the part, from 0. */
      index: count(INPUT_MAX_BYTES / INPUT_PART_BYTES - 1),
      /** `INPUT_PART_BYTES` of the input, or its rest. */
      part: bytes({ min: 1, max: INPUT_PART_BYTES }),
    },
    last: "done",
  }),
  /**
   * Asks which chunks of an artifact the daemon lacks. The daemon keeps the chunks that it already has.
   * Error: `refused`, if its cache is full.
   */
  offer_pieces: request({
    role: "admin",
    fields: {
      /** Each chunk is an array of its SHA-256 and its size. */
      pieces: list(CHUNK_RECORD, OFFERED_MAX),
    },
    last: "lacking_pieces",
  }),
  /** Stores a chunk of an artifact, for the batch or schedule that follows. Error: `refused`. */
  put_piece: request({
    role: "admin",
    fields: {
      piece: bytes({ max: CHUNK_BYTES }),
      /** Further chunks. */
      more: optional(list(bytes({ max: CHUNK_BYTES }), OFFERED_MAX)),
    },
    last: "done",
  }),
  /** Asks for the members' download progress of an artifact, for a batch that this daemon has issued. */
  pulls: request({
    role: "admin",
    fields: { root: text({ min: 64, max: 64 }) },
    last: "pulls",
  }),
  /** Reads the file list of an artifact that a schedule uses. */
  content_list: request({
    role: "admin",
    fields: { root: text({ min: 64, max: 64 }) },
    replies: ["list_part"],
    last: "settled",
  }),
  /** Asks which other members have a copy of an artifact that a schedule uses. */
  content_copies: request({
    role: "admin",
    fields: { root: text({ min: 64, max: 64 }) },
    last: "content_copies",
  }),
  /** Downloads one file from each targeted member. The daemon reads only as fast as the client does. */
  fetch: request({
    role: "admin",
    fields: {
      /** Its body is an array of `fetch`, the path, the maximum size, whether the path is a pattern, and exclusions. */
      order: ORDER,
      /** Whether to leave out members that are failed or suspect. Default false. */
      aliveOnly: optional(boolean),
      /** A member that does not answer for this many milliseconds is unreached. */
      patienceMs: count(),
    },
    replies: ["accepted", "file_part", "file_end"],
    last: "settled",
  }),
  /** Asks for the precedence of a batch that the client is about to sign. */
  precedence: request({ role: "admin", fields: {}, last: "precedence" }),
  /**
   * Starts no further stage of a roll-out; idempotent. The role `operator` may make it too. Error:
   * `unknown_batch`.
   */
  pause: request({
    role: "check",
    fields: { batchId: BATCH_ID_TEXT },
    last: "done",
    changes: ({ batchId }) => batchId,
  }),
  /** Continues a roll-out on the members that it skipped. Error: `unknown_batch`. */
  resume: request({
    role: "check",
    fields: { batchId: BATCH_ID_TEXT },
    last: "done",
    changes: ({ batchId }) => batchId,
  }),
  /** Lists the schedules that the daemon knows, sorted by name. */
  schedules: request({
    role: "view",
    fields: {
      /**
       * Also returns the `entry` replies for these schedules, in this order, after synchronizing with one
       * peer.
       */
      entriesOf: optional(list(ENTRY_NAME, ENTRY_NAMES_MAX)),
      /** With `entriesOf`: also returns the entries of all other listed schedules. */
      allEntries: optional(boolean),
    },
    replies: ["schedule", "entry"],
    last: "settled",
  }),
  /** Reads the status of the fleet, with all silences and schedules. */
  status: request({
    role: "view",
    fields: {
      /** Absent for all members. */
      target: optional(TARGET),
      /** Whether passing members may be counted instead of listed. */
      brief: optional(boolean),
      /** With `brief`: the `SCHEDULE` or `SCHEDULE/CHECK` that the client shows; absent for all. */
      name: optional(FREE_TEXT),
    },
    replies: ["silence", "schedule", "status"],
    last: "settled",
  }),
  /** Asks a member for all its checks. Error: `busy`, if it does not answer. */
  member_status: request({
    role: "view",
    fields: { node: NODE_NAME },
    replies: ["run"],
    last: "settled",
  }),
  /** Asks a member to connect to the daemon's node over TCP. Error: `busy`, if it cannot. */
  connect_back: request({
    role: "admin",
    fields: { node: NODE_NAME },
    last: "done",
  }),
  /** Reads the events of members and schedules. */
  history: request({
    role: "view",
    fields: { query: QUERY },
    replies: ["history"],
    last: "settled",
  }),
  /** Reads the differences of the files that members have replaced. */
  replaced_files: request({
    role: "admin",
    fields: { query: QUERY },
    replies: ["replaced_files"],
    last: "settled",
  }),
  /** Reads the availability of the schedules. */
  availability: request({
    role: "view",
    fields: {
      /** `day`, `week` or `month`. */
      period: PERIOD,
      /** Only this schedule, and its checks. */
      schedule: optional(FREE_TEXT),
      /** Only this check of that schedule. */
      check: optional(FREE_TEXT),
      /** Only these members. */
      target: optional(TARGET),
    },
    last: "availability",
  }),
  /** Lists the silences that have not ended, in the order of their ends. */
  silences: request({
    role: "view",
    fields: {
      /** Only the maintenances that some members have left, also those that all have left. Default false. */
      narrowed: optional(boolean),
    },
    addedFields: { narrowed: "0.15.0" },
    replies: ["silence"],
    last: "settled",
  }),
  /** Sends a test notification. */
  notify_test: request({
    role: "admin",
    fields: {
      /** The receiver; absent for all of this daemon and of `notify set`. */
      name: optional(ENTRY_NAME),
      /** With `name`: tests the receiver of `notify set`, even if this daemon has its own. Default false. */
      isShared: optional(boolean),
    },
    addedFields: { isShared: "0.15.0" },
    last: "notify_tested",
  }),
  /**
   * Reads the newest version of a key of a replicated map, after an exchange with a peer. The map
   * `tokens` needs the role `admin`. Error: `bad_request`, for a map that operators do not write.
   */
  entry: request({
    role: "view",
    fields: { collection: ENTRY_NAME, key: ENTRY_NAME },
    last: "entry",
  }),
  /**
   * Writes the next version of a key, and replies once it is durable. The role `operator` may write silences,
   * `schedule_controls` and `schedule_runs`. All other maps need the role `admin`.
   */
  put_entry: request({
    role: "operator",
    writes: true,
    fields: {
      /** The new version. Sending the version that the daemon already has is allowed. */
      entry: ENTRY,
      /** Whether to ask all alive members for their receipts before the reply. */
      confirm: boolean,
    },
    last: "entry_put",
    changes: ({ entry }) => `${entry.collection}/${entry.key}`,
  }),
  /**
   * Asks all alive members for their receipts of a stored version, after an exchange with a peer. A member
   * that lacks the version gets it.
   */
  confirm_entry: request({
    role: "admin",
    fields: { collection: ENTRY_NAME, key: ENTRY_NAME, hash: ENTRY_NAME },
    last: "entry_confirmed",
  }),
  /**
   * Compares checks with the values of a schedule that `entry` hides. After a difference, the next
   * reply for that schedule waits for a second.
   */
  compare_hidden: request({
    role: "view",
    fields: { schedule: ENTRY_NAME, checks: list(CHECK, CHECKS_MAX) },
    last: "hidden_differences",
  }),
  /** Lists the secrets, after it has asked the members which versions they have. */
  secrets: request({
    role: "view",
    fields: {
      /** Only this one, also if it is removed. */
      name: optional(ENTRY_NAME),
      /** A member that has not answered within this time counts as unreached. */
      waitMs: optional(count()),
      /** Whether to list the receivers of `notify set` instead. Default false. */
      isReceiver: optional(boolean),
    },
    addedFields: { isReceiver: "0.15.0" },
    replies: ["secret"],
    last: "settled",
  }),
  /** Asks the members that have secrets and receivers to pass them on, and lists those afterwards. */
  send_secrets: request({
    role: "admin",
    since: "0.15.0",
    fields: {
      /** An array of its content and its signature. The content says which members get which versions. */
      grant: SIGNED_GRANT,
      /** The time after which the daemon replies with what it knows. */
      waitMs: count(),
    },
    replies: ["secret"],
    last: "settled",
    changes: () => "secrets",
  }),
  /** Writes the next version of a secret, and gives its value to the members of its target. */
  put_secret: request({
    role: "admin",
    writes: true,
    fields: {
      /**
       * An entry of the map `secrets` or `receivers`. Its value is an array that begins with the target, the commitment
       * and the fleet file.
       */
      entry: ENTRY,
      /**
       * An array of the salt and the secret value. The commitment is the HMAC-SHA-256 of the value, with
       * the salt as the key.
       */
      value: SALTED_VALUE,
      /** A member that has not answered within this time counts as unreached. */
      waitMs: optional(count()),
    },
    last: "secret",
    changes: ({ entry }) => `${entry.collection}/${entry.key}`,
  }),
  /** Asks a member that has a secret whether its value equals the client's value. */
  compare_secret: request({
    role: "admin",
    fields: {
      /** An array of its content and its signature. The content has the name, a new salt and a commitment. */
      comparison: SIGNED_COMPARISON,
      /** Whether it is about a receiver of `notify set`. Default false. */
      isReceiver: optional(boolean),
    },
    addedFields: { isReceiver: "0.15.0" },
    last: "secret_compared",
  }),
  /** Lists the deployments that have a client or a stage, and the newest one. */
  open_deployments: request({
    role: "admin",
    fields: {
      /** Whether to list those that have ended too. */
      all: optional(boolean),
    },
    replies: ["deployment"],
    last: "settled",
  }),
  /** Describes the last deployments, or one with its stages and its diff. */
  deployments: request({
    role: "view",
    fields: { id: optional(ENTRY_NAME) },
    replies: ["deployment_record"],
    last: "settled",
  }),
  /** Renews the lease by which the members know that the client of a deployment is there. */
  renew_deployment: request({
    role: "admin",
    fields: {
      id: ENTRY_NAME,
      /** Whether the client ends, so that another one need not wait for the lease to lapse. */
      isReleased: boolean,
    },
    last: "done",
  }),
  /** Asks members how far they are with a deployment, and which checks it has broken. */
  deployment_reports: request({
    role: "admin",
    fields: { nodes: list(NODE_NAME), query: REPORT_QUERY },
    replies: ["deployment_report"],
    last: "deployment",
  }),
  /** Lists the named tokens. */
  tokens: request({ role: "admin", fields: {}, last: "tokens" }),
  /** Asks for the notices of all members, which `status` has too. */
  notices: request({ role: "view", fields: {}, last: "notices" }),
  /** Asks the members which keys they trust. */
  trusted_keys: request({ role: "admin", fields: {}, last: "trusted_keys" }),
  /** Lists the entries of all maps that operators write, for `gcheck keys sign`. */
  operator_entries: request({ role: "admin", fields: {}, replies: ["entry"], last: "settled" }),
  /** Asks for a login link for the web UI, with the role of the client's token. */
  login_link: request({ role: "view", fields: {}, last: "login_link" }),
  /** Asks for the data that identifies this cluster, and for the role of the client's token. */
  identity: request({ role: "view", fields: {}, last: "identity" }),
};

/** The codecs of the fields of the replies, by their `type`. Each says who may read it. */
export const REPLIES = {
  /** The batch is known to the daemon; in reply to `check`, it was issued. */
  accepted: {
    batchId: open(BATCH_ID_TEXT),
    /** The names of the targeted members; `progress` may add members that join later. */
    nodes: open(list(NODE_NAME)),
    /** If `wait` is false: the members that cannot get the batch now; absent if there are none. */
    missing: optional(list(PROGRESS)),
    /**
     * Present if `missing` is present, if targeted members have left, or if the daemon has not joined its
     * cluster.
     */
    state: optional(BATCH_STATE),
    /** For a new batch: the silences that block its repairs, and its members that are too old. */
    warnings: open(optional(list(text({ max: REASON_MAX_BYTES })))),
  },
  /** The current progress of some members. */
  progress: { members: list(PROGRESS) },
  /** The state of the batch as a whole; sent again each time that it changes. */
  state: { state: BATCH_STATE },
  /** Consecutive lines of a member's command. */
  lines: {
    node: open(NODE_NAME),
    /** Number of lines before these that were left out. */
    skipped: open(count()),
    lines: admin(LINES),
    /** True if the command has ended, and none of its lines was left out. */
    complete: open(boolean),
  },
  /** The next bytes of a member's file. */
  file_part: {
    node: admin(NODE_NAME),
    /** The size of the whole file; 0 if that is not known yet. */
    sizeBytes: admin(count()),
    /** Empty if the member is still reading. */
    data: admin(bytes({ max: FETCH_PART_BYTES })),
    /** Whether the bytes are records of several files. */
    isArchive: admin(optional(boolean)),
  },
  /** The last reply about a member of a `fetch`. */
  file_end: {
    node: admin(NODE_NAME),
    /** A map of `status`, `reason`, and for a whole file `sha256` and `modifiedMs`. */
    end: admin(FETCH_END),
  },
  /** The chunks that the client must send. */
  lacking_pieces: {
    /** Their positions in the offer, from 0. */
    places: admin(list(count(OFFERED_MAX), OFFERED_MAX)),
    /** The maximum size of the daemon's artifact cache. */
    cacheBytes: admin(count()),
  },
  /** The members that have started to download an artifact. */
  pulls: {
    /** Each member is an array of its name, the bytes that it has received, and the bytes that it needs. */
    members: admin(list(MEMBER_PULL)),
  },
  /** All members have reported or are unreached, or the daemon has sent all that it has. */
  settled: {},
  /** The position of the next batch in the order of batches that change hosts. */
  precedence: {
    /** For the content of the batch; absent if the daemon does not order batches. */
    precedence: admin(optional(PRECEDENCE)),
  },
  /** The batches that are remembered. */
  batches: {
    /** Newest first. */
    batches: list(BATCH_INFO),
    /** True if older ones are left out because the list is full. */
    more: open(optional(boolean)),
  },
  /** One page of the member list, in no order. */
  members: {
    members: list(MEMBER_INFO),
    /** On the first page: the members that were forgotten only because they stayed down. */
    expired: open(optional(list(FREE_TEXT))),
  },
  /** One schedule: its settings, its state, and its checks in short. */
  schedule: { schedule: SCHEDULE_INFO },
  /** One page of the status. */
  status: {
    /** The members that run gossipcheck, in the order of their names. */
    members: list(MEMBER_STATUS),
    /** The collectors that answered. */
    collectors: open(list(NODE_NAME)),
    /** The peers of `-peers` that the daemon has not reached, if it is not in its cluster. */
    unjoinedPeers: open(optional(list(FREE_TEXT))),
    /**
     * With `brief`: the number of members that are not listed, and of their checks. Sum the values of all
     * pages.
     */
    passing: optional(PASSING_MEMBERS),
    /** On the first page: one line for each group of members that lack a secret for the same reason. */
    secretGaps: open(optional(list(FREE_TEXT))),
    /** On the first page: the members that were forgotten only because they stayed down. */
    expired: open(optional(list(FREE_TEXT))),
    /** On the first page: what to correct in the setup of members. */
    notices: optional(list(NOTICE)),
  },
  /** What to correct in the setup of members. */
  notices: { notices: list(NOTICE) },
  /** The trusted keys of the members that require signatures, by their own word. */
  trusted_keys: {
    /** The members that trust the same keys, with those public keys. */
    groups: admin(list(
      record<TrustingMembers>({
        members: list(NODE_NAME),
        keys: PUBLIC_KEYS,
        names: KEY_NAMES,
        limits: KEY_LIMITS,
      }),
    )),
    /** The members that are up, but have not answered. */
    unanswered: admin(list(NODE_NAME)),
    /** Always empty. A client of 0.14.0 requires it. */
    tooOld: admin(list(NODE_NAME)),
    /** The id of the cluster, which a list of keys names. */
    cluster: admin(optional(FREE_TEXT)),
  },
  /** The state of one schedule on a member. */
  run: { run: RUN_STATE },
  /** One page of the history. */
  history: {
    /** Oldest first. */
    events: list(EVENT),
    /** On the first page: the selected members whose events are missing. */
    unanswered: open(list(NODE_NAME)),
    /** Whether older events were left out. */
    more: open(boolean),
    /** On the first page: the members in `unanswered` of which the events of their last hour are included. */
    lastKnown: open(optional(list(NODE_NAME))),
  },
  /** One page of the replaced files. */
  replaced_files: {
    /** Oldest first. */
    files: admin(list(REPLACED_FILE)),
    /** On the first page: the selected members that do not answer. */
    unanswered: admin(list(NODE_NAME)),
    /** Always empty. A client of 0.14.0 requires it. */
    tooOld: admin(list(NODE_NAME)),
    /** Whether older files were left out. */
    more: admin(boolean),
  },
  /** One part of the file list of an artifact. */
  list_part: { data: admin(bytes({ max: CHUNK_BYTES })) },
  /** Which other members have a copy of an artifact, so that it survives the loss of this daemon. */
  content_copies: {
    /** The other live members that are supposed to store a copy. */
    holders: admin(list(NODE_NAME)),
    /** The members in `holders` that have the complete artifact. */
    complete: admin(list(NODE_NAME)),
    /** Whether this daemon has it too. */
    isHere: admin(optional(boolean)),
  },
  /** The availability in a period. */
  availability: {
    /** The start of the first step, in Unix milliseconds. */
    fromMs: open(TIME),
    /**
     * For each step: the seconds spent as ok, warning, failing and unknown. A row without a check covers the
     * whole schedule.
     */
    rows: list(AVAILABILITY_ROW),
    /** The members that did not return their history. */
    unanswered: open(list(NODE_NAME)),
  },
  /** One silence. */
  silence: { silence: SILENCE_INFO },
  /** The result for each receiver; none if the daemon has no such receiver. */
  notify_tested: {
    tests: admin(list(RECEIVER_TEST)),
    /** The matches that select nothing, and the checks and members that no receiver matches. */
    warnings: admin(optional(list(FREE_TEXT))),
  },
  /** The newest version of a key. */
  entry: {
    /** The daemon's node: the writer of the next version. */
    node: open(ENTRY_NAME),
    /** Absent if the key was never written; without a value if it was removed. */
    entry: admin(optional(ENTRY), "definition"),
    /** Whether the daemon accepts a version that wins against all concurrent ones. */
    mayOverrule: open(optional(boolean)),
    /** True if private values of checks were replaced, as for every role but `admin`. */
    hidden: open(optional(boolean)),
    /** The name of the client's token, for the author of the next version. */
    token: open(optional(ENTRY_NAME)),
  },
  /** The entry is stored. */
  entry_put: {
    /** With `confirm`: a receipt for each member that runs gossipcheck and has not left. */
    receipts: list(RECEIPT),
  },
  /** The result of `confirm_entry`. */
  entry_confirmed: {
    /** As in `entry_put`. Absent if the daemon does not have that version. */
    receipts: optional(list(RECEIPT)),
  },
  /** The result of a comparison. */
  hidden_differences: {
    /** The hidden fields that differ. Each is an array of the check's name and the field's name. */
    fields: list(FIELD_NAME),
  },
  /** One secret, without its value. */
  secret: { secret: SECRET_INFO },
  /** The result of `compare_secret`. */
  secret_compared: {
    /** Absent if no member has compared the value. */
    isSame: admin(optional(boolean)),
  },
  /** A deployment, with its lease and the current entries of its schedules. */
  deployment: { view: admin(DEPLOYMENT_VIEW) },
  /** One deployment, as `gcheck deployments` shows it. */
  deployment_record: { record: DEPLOYMENT_RECORD },
  /** The report of one member. */
  deployment_report: { answer: admin(MEMBER_ANSWER) },
  /** The tokens that are not revoked, in the order of their names. */
  tokens: { tokens: admin(list(TOKEN_INFO)) },
  /** A link that logs in once. */
  login_link: {
    /** Contains a secret. */
    url: open(text({ max: 4_096 })),
    /** In Unix milliseconds. */
    expiresAtMs: open(count(8.64e15)),
    /** Where a program on the member reaches the web UI, which `url` may not say. */
    listens: record({
      host: open(text({ max: 255 })),
      port: open(count(65_535)),
      tls: open(boolean),
    }),
  },
  /** The cluster and the client, as the daemon knows them. */
  identity: {
    /**
     * The lowest session ids of the live members. Two daemons belong to the same cluster if they share some.
     */
    sessions: open(list(FREE_TEXT)),
    /** The name of the client's token; absent for the daemon's own. */
    token: open(optional(ENTRY_NAME)),
    role: open(ROLE),
    /** Why the last attempt to join through a peer has failed, as long as the daemon has not joined. */
    joinFailure: open(optional(FREE_TEXT)),
  },
  /** The request was carried out. */
  done: {
    /** For `cancel`: why there was nothing to stop; absent if there was. */
    ended: optional(BATCH_END),
    /** For `cancel`: the node that collects the results, if it is another one. */
    origin: open(optional(NODE_NAME)),
  },
  /** The request cannot be carried out; the last reply. */
  error: {
    code: open(ERROR_CODE),
    /** One line for the operator. */
    message: open(FREE_TEXT),
    /**
     * `unsigned` or `unknown_member`, if that is the cause. A client ignores a kind that it does not know.
     */
    kind: open(optional(FREE_TEXT)),
  },
} satisfies Readonly<Record<string, Codecs<Visibility>>>;

function request<
  FieldCodecs extends Codecs,
  Last extends keyof typeof REPLIES,
  Early extends keyof typeof REPLIES = never,
>(
  definition: RequestDefinition<FieldCodecs, Early, Last>,
): RequestDefinition<FieldCodecs, NoInfer<Early>, Last> {
  return definition;
}
