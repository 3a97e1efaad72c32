/**
 * Limits, defaults and protocol constants. A limit is a maximum unless its comment says otherwise,
 * and is checked before memory is allocated. A constant whose comment names no source is a choice
 * of this project.
 * @module
 */

/** Metadata of a node: `MetaMaxSize` in memberlist's `delegate.go`. */
export const META_MAX_BYTES = 512;
/**
 * UDP payload of a packet that is sent: IPv6's minimum MTU of 1,280 (RFC 8200) less the headers of
 * IPv6 and UDP. Larger ones are received: memberlist sends 1,400 bytes.
 */
export const PACKET_MAX_BYTES = 1232;
/** Receive buffer for one datagram: `udpPacketBufSize` in memberlist's `net_transport.go`. */
export const DATAGRAM_MAX_BYTES = 65_536;
/**
 * Parts of a compound message, whose count is one byte (memberlist `util.go`,
 * `makeCompoundMessage`).
 */
export const COMPOUND_MAX_PARTS = 255;
/** State of all nodes in a push/pull: `maxPushStateBytes` in memberlist's `net.go`. */
export const PUSH_PULL_MAX_BYTES = 20 * 1024 * 1024;
/** Nodes in one push/pull; memberlist has no limit. */
export const PUSH_PULL_MAX_NODES = 100_000;
/** One gossip message (a batch, a digest, a report). */
export const GOSSIP_MESSAGE_MAX_BYTES = 8 * 1024 * 1024;
/** One frame of the client protocol. */
export const CLIENT_FRAME_MAX_BYTES = 16 * 1024 * 1024;
/** Size of a check file. */
export const CHECK_FILE_MAX_BYTES = 1024 * 1024;
/** Nesting depth of the value of one field. It keeps a batch within `MESSAGE_MAX_DEPTH`. */
export const FIELD_VALUE_MAX_DEPTH = 8;
/** Number of values nested in one field. Each matcher may be compared with each element of a list. */
export const FIELD_VALUE_MAX_VALUES = 1_000;
/** Nesting depth of a MessagePack message from a socket; valid messages have at most 6 levels. */
export const MESSAGE_MAX_DEPTH = 16;
/**
 * Values in a MessagePack message from a socket, nested ones included. An encoded empty map takes
 * one byte, a decoded one about sixty.
 */
export const MESSAGE_MAX_VALUES = 250_000;
/** Name of a node in UTF-8: the maximum of a DNS name; memberlist has no limit. */
export const NAME_MAX_BYTES = 255;
/** Cluster label, whose length is one byte: `LabelMaxSize` in memberlist's `label.go`. */
export const LABEL_MAX_BYTES = 255;
/** Nesting depth of compound and compressed messages in a packet; memberlist sends at most two. */
export const PACKET_MAX_DEPTH = 8;
/** Messages in one packet, nested ones included. */
export const PACKET_MAX_MESSAGES = 4096;
/** Decompressed size of a stream message: `maxDecompressedBytes` in memberlist's `net.go`. */
export const DECOMPRESSED_MAX_BYTES = 2 * PUSH_PULL_MAX_BYTES;
/**
 * The window in which all stream messages together may decompress to `DECOMPRESSED_MAX_BYTES`. Only members
 * that do not run gossipcheck send compressed messages.
 */
export const DECOMPRESSION_WINDOW_MS = 10_000;
/**
 * One encoded node of a push/pull: its name and metadata, and room for keys that this version does
 * not know.
 */
export const PUSH_PULL_NODE_MAX_BYTES = 2048;
/** Stdout of a command that a check runs. Its stderr has the same limit. */
export const COMMAND_OUTPUT_MAX_BYTES = 1024 * 1024;
/** Maximum size of the files of /proc and /sys that are read together. */
export const KERNEL_TEXTS_MAX_BYTES = 32 * 1024 * 1024;
/** Maximum size of the list of all processes; Linux has no maximum. */
export const PROCESS_LIST_MAX_BYTES = 64 * 1024 * 1024;
/** Batch ids that a node remembers, so that no batch runs twice. */
export const HISTORY_MAX_IDS = 1_000_000;
/** Cancellations that a node remembers, also after their batches have expired. */
export const CANCELLED_MAX_IDS = 10_000;
/** Content of the batches that a node sends in one message. A member downloads a larger batch in parts. */
export const WHOLE_COPY_MAX_BYTES = 64 * 1024;
/** Whole batches that a node keeps for nodes that lack them, until they expire. */
export const HISTORY_MAX_BATCHES = 5_000;
/**
 * Batches whose results a node keeps in memory. Older results are read from the state directory, if there is
 * one.
 */
export const RESULTS_IN_MEMORY_MAX = 2_000;
/** Batches whose results a node keeps in its state directory: one a minute for 30 days, and some more. */
export const RESULTS_MAX_BATCHES = 50_000;
/** Encoded body of a batch: the checks of a maximum check file fit in it. */
export const BATCH_BODY_MAX_BYTES = 2 * 1024 * 1024;
/** Encoded content of a batch (what is signed): its body, its target and the other fields. */
export const BATCH_CONTENT_MAX_BYTES: number = BATCH_BODY_MAX_BYTES + 512 * 1024;
/** Encoded report: with the header of a relay it fits in one gossip message. */
export const REPORT_BODY_MAX_BYTES = 7 * 1024 * 1024;
/** Text of the conditions of one target. */
export const TARGET_MAX_BYTES: number = 32 * 1024;
/** Conditions in one target. */
export const TARGET_MAX_CONDITIONS = 64;
/** Conditions of one target that are regular expressions: each takes milliseconds to compile. */
export const TARGET_MAX_PATTERNS = 8;
/** Levels of parentheses and `not` in one target. */
export const TARGET_MAX_DEPTH = 16;
/** Node names and patterns in one target; a printed list of a large cluster fits. */
export const TARGET_MAX_NODES = 10_000;
/**
 * Total size of the node names and patterns of one target. It keeps a batch within `BATCH_CONTENT_MAX_BYTES`.
 */
export const TARGET_NODES_MAX_BYTES: number = 256 * 1024;
/** Signature of a batch, with the public key of the signer. */
export const SIGNATURE_MAX_BYTES = 1024;
/** Batch ids in one digest. */
export const DIGEST_MAX_IDS = 20_000;
/** Messages in one `bundle`, and in one message to or from a relay. */
export const CARRIED_MAX = 100;
/** Total size of these messages if there are several, so that the link can send them in packets. */
export const CARRIED_MAX_BYTES = 7 * 1024;
/** The random number of a report, which its confirmation repeats. */
export const REPORT_NONCE_BYTES = 16;
/** Output of one action that is kept. */
export const ACTION_OUTPUT_MAX_BYTES = 64 * 1024;
/** Script of a command; the audit log records it whole. */
export const SCRIPT_MAX_BYTES = 256 * 1024;
/** Standard input of a command, and a file of `gcheck copy`. */
export const INPUT_MAX_BYTES = 4 * 1024 * 1024;
/** Input that is sent inside its batch. Members fetch a larger or private one from the origin. */
export const INPUT_IN_BATCH_MAX_BYTES = 1024 * 1024;
/** One part of an input that members fetch from the origin. */
export const INPUT_PART_BYTES = 512 * 1024;
/** How long the origin keeps such a part after its last use. */
export const INPUT_KEEP_MS = 3_600_000;
/** One path: `PATH_MAX` of Linux (`linux/limits.h`). */
export const PATH_MAX_BYTES = 4096;
/** Default of a check's `action_timeout`. */
export const ACTION_TIMEOUT_DEFAULT_MS = 5 * 60_000;
/** Default of a check's `recheck`. */
export const RECHECK_DEFAULT_MS = 10_000;
/** The pause before the second recheck after an action. Each further pause is twice as long. */
export const RECHECK_FIRST_PAUSE_MS = 100;
/** Maximum pause between two rechecks. */
export const RECHECK_PAUSE_MAX_MS = 5_000;
/** Default of a check's `timeout`. */
export const CHECK_TIMEOUT_MS = 30_000;
/** Maximum total size of the names of a check's failing disks or units that a member reports. */
export const PART_NAMES_MAX_BYTES = 4_096;
/** How long a check waits for a network service, as the plugins of Nagios do. */
export const SERVICE_TIMEOUT_MS = 10_000;
/** Status line and headers of an answer that a check reads. */
export const HTTP_HEAD_MAX_BYTES = 64 * 1024;
/** Body of an answer that a check reads. */
export const HTTP_BODY_MAX_BYTES = 1024 * 1024;
/** A file with certificates or a key. The certificates of all public CAs take 220 KiB. */
export const PEM_FILE_MAX_BYTES = 1024 * 1024;
/** A file whose whole text a check compares. */
export const FILE_TEXT_MAX_BYTES = 1024 * 1024;
/** Path to a value in a JSON, YAML or TOML document. */
export const JSON_PATH_MAX_LENGTH = 1_000;
/** JSON file whose values a check compares. */
export const JSON_FILE_MAX_BYTES = 1024 * 1024;
/** YAML or TOML file whose values a check compares: their parsers are ten times slower. */
export const YAML_FILE_MAX_BYTES = 256 * 1024;
/** Default port for other nodes. */
export const DEFAULT_NODE_PORT = 3505;
/** Default port for `gcheck`. */
export const DEFAULT_CLIENT_PORT = 5924;
/** Default port of `-cli-tls-bind`. */
export const DEFAULT_CLIENT_TLS_PORT = 5925;
/** Connections of `gcheck` that wait for results at once; a daemon refuses further ones. */
export const CLIENT_WAITING_MAX = 64;
/** Requests that wait for results on all those connections. A plan has one for each schedule, up to 32. */
export const CLIENT_WAITING_REQUESTS_MAX = 512;
/**
 * Requests that a daemon serves at once in addition to those that wait for results. A batch can therefore be
 * canceled even if the maximum number of clients is waiting.
 */
export const CLIENT_PROMPT_MAX = 16;
/** Open connections of clients that are not authenticated; a further one evicts the oldest. */
export const CLIENT_UNAUTHENTICATED_MAX = 1_024;
/**
 * Connections that wait to be accepted: the default maximum of Linux (`somaxconn`). If more wait, Linux
 * drops SYNs, also those of members and clients.
 */
export const LISTEN_BACKLOG = 4_096;
/**
 * Evictions of connections between two pauses of a server. With fewer, `gcheck` gives up while it waits
 * behind a full backlog; with more, a new connection has less time to send data.
 */
export const EVICTIONS_PER_PAUSE = 8;
/** Pause of a server after `EVICTIONS_PER_PAUSE` evictions, before the next accept. */
export const EVICTION_PAUSE_MS = 2;
/** One message of the handshake between `gcheck` and its daemon. */
export const CLIENT_HANDSHAKE_MAX_BYTES = 1024;
/** Deadline of the whole handshake between `gcheck` and its daemon. */
export const CLIENT_HANDSHAKE_TIMEOUT_MS = 5_000;
/** A request of `gcheck`: the content of a batch and its signature fit in it. */
export const CLIENT_REQUEST_MAX_BYTES: number = BATCH_CONTENT_MAX_BYTES + 64 * 1024;
/** Deadline for receiving a whole request, and for sending a whole reply. */
export const CLIENT_FRAME_TIMEOUT_MS = 30_000;
/** Checks in one batch. With 50 values for each check, a batch stays within `MESSAGE_MAX_VALUES`. */
export const CHECKS_MAX = 5_000;
/** Name of a check in UTF-8. */
export const CHECK_NAME_MAX_BYTES = 255;
/** Name of a check type in UTF-8. */
export const CHECK_TYPE_MAX_BYTES = 64;
/** Fields of a check that have references for members to resolve. */
export const CHECK_TEMPLATES_MAX = 100;
/** Name of such a field in UTF-8. */
export const CHECK_TEMPLATE_MAX_BYTES = 255;
/** Expressions in double braces that a node substitutes in one batch. That takes about 0.1 s. */
export const TEMPLATE_EXPRESSIONS_MAX = 20_000;
/** Total length of the values of these expressions, in UTF-16 units. */
export const TEMPLATE_VALUES_MAX_LENGTH: number = 4 * 1024 * 1024;
/** `title` of a check in UTF-8. */
export const TITLE_MAX_BYTES = 255;
/** `meta` of a resource of a Goss file, as JSON in UTF-8. */
export const GOSS_META_MAX_BYTES = 4 * 1024;
/** `description` of a check in UTF-8. */
export const DESCRIPTION_MAX_BYTES = 4 * 1024;
/** Performance data of one check in UTF-8. */
export const PERFORMANCE_MAX_BYTES = 8 * 1024;
/** Attempts of one check. */
export const RETRY_ATTEMPTS_MAX = 100;
/** Default pause between two attempts of a check. */
export const RETRY_DELAY_DEFAULT_MS = 1_000;
/** `serial` of a check in UTF-8. */
export const SERIAL_MAX_BYTES = 255;
/** Size of a compiled regular expression in steps; `\w{1000}` has 1,003. */
export const EXPRESSION_MAX_STEPS = 1_100;
/** Product of that size and the length of a text: the worst expression then takes 2 seconds. */
export const EXPRESSION_SEARCH_MAX_STEPS = 40_000_000;
/** Errors of a check file that are listed. */
export const CHECK_PROBLEMS_MAX = 100;
/**
 * Command of an action in UTF-8; Linux limits one argument of `execve` to 128 KiB
 * (`MAX_ARG_STRLEN`).
 */
export const ACTION_MAX_BYTES = 64 * 1024;
/** Maximum of `action_timeout` and of `recheck`. */
export const ACTION_TIMEOUT_MAX_MS = 24 * 60 * 60_000;
/** How long a node may take to come back after its detached action has ended. */
export const RETURN_GRACE_MS = 120_000;
/** How long an origin may have to wait for a node that runs a detached action. */
export const AWAY_MAX_MS: number = ACTION_TIMEOUT_MAX_MS + RETURN_GRACE_MS;
/** How long a detached action waits until the origin knows that the node may be away. */
export const ANNOUNCE_TIMEOUT_MS = 5_000;
/** Reason of an outcome in UTF-8, and thereby `GOSSIPCHECK_MESSAGE`. */
export const REASON_MAX_BYTES = 2 * 1024;
/** How much of the output of a failed `validate` command a result includes. */
export const VALIDATE_OUTPUT_MAX_BYTES = 1_000;
/** How much of the output of a service, or of its `validate` command, an alert quotes. */
export const ERROR_LINE_MAX_BYTES = 200;
/** Reason of a refused batch in UTF-8. */
export const REFUSAL_REASON_MAX_BYTES = 512;
/** Maximum length of the text that says what a batch waits for on a member. */
export const WAIT_REASON_MAX_BYTES = 512;
/** Default time for the restart of all services that run replaced code. */
export const RESTART_TIMEOUT_MS: number = 15 * 60_000;
/**
 * Total size of the action output and performance data in one report. If the total is exceeded, each output
 * is truncated to an equal share. The limit leaves room in the report for all reasons, and for the names,
 * titles and descriptions of a batch of maximum size.
 */
export const RESULTS_OUTPUT_MAX_BYTES = 2 * 1024 * 1024;
/** Total size of the reasons in one report. They are truncated to equal shares too. */
export const RESULTS_REASONS_MAX_BYTES: number = 2 * 1024 * 1024;
/** Nesting depth of a check file; a valid one has two levels. */
export const CHECK_FILE_MAX_DEPTH = 64;
/** Check files that are loaded as one, with those that they include. */
export const CHECK_FILES_MAX = 1_000;
/** Values in a check file, with those that its aliases stand for. */
export const CHECK_FILE_MAX_VALUES = 100_000;
/** Characters of all check files of a command: as read, and with aliases and variables expanded. */
export const CHECKS_MAX_LENGTH: number = 32 * 1024 * 1024;
/** The template of a file. */
export const TEMPLATE_FILE_MAX_BYTES: number = 1024 * 1024;
/**
 * The output of a template, and each string that it builds, in UTF-16 units. It equals the limit of a check
 * file.
 */
export const TEMPLATE_OUTPUT_MAX_LENGTH: number = CHECK_FILE_MAX_BYTES;
/** Elements, attributes and texts of a document that the matcher `xml` searches. */
export const XML_MAX_NODES = 20_000;
/** Time for one expression of the matcher `xml`, with the parsing of its document. */
export const XPATH_MAX_MS = 1_000;
/** Steps of a template, and items of a list that it counts up. */
export const TEMPLATE_MAX_STEPS = 500_000;
/** Total bytes of the strings, lists and maps that the functions of a template read or build. */
export const TEMPLATE_MAX_WORK = 200_000_000;
/** Messages that are sent to other nodes at once, each over a connection of its own. */
export const SENDS_MAX = 512;
/** Open connections from other nodes. */
export const STREAMS_MAX = 1024;
/** Open connections from one IP address, which a hundred nodes may share. */
export const STREAMS_MAX_PER_HOST = 256;
/**
 * Total bytes of incomplete messages from other nodes: one push/pull of maximum size, and room for
 * small messages.
 */
export const STREAMS_MAX_BYTES = 32 * 1024 * 1024;
/**
 * Deadline of a connection from another node, its message and the reply: memberlist's LAN
 * `TCPTimeout`.
 */
export const STREAM_DEADLINE_MS = 10_000;
/** Total size of a node's own reports that are kept in memory. */
export const OWN_REPORTS_MAX_BYTES = 32 * 1024 * 1024;
/** Batches that `gcheck results` lists. */
export const BATCH_LINES_MAX = 100;
/** Total number of checks in the listed batches, so that their names fit in `CLIENT_FRAME_MAX_BYTES`. */
export const BATCH_LINES_MAX_CHECKS = 60_000;
/** Default fan-out of the burst: as in the original Go program. */
export const GOSSIP_GROUP_DEFAULT = 5;
/** Maximum fan-out. */
export const GOSSIP_GROUP_MAX = 1_000;
/** Default period of anti-entropy: as in the original Go program. */
export const ADVERTISE_INTERVAL_DEFAULT_MS = 20_000;
/** Default time that `gcheck` waits for results. */
export const RESULTS_TIMEOUT_DEFAULT_MS = 30_000;
/** Default time until a batch without actions expires: nodes accept it only before that. */
export const BATCH_EXPIRES_DEFAULT_MS = 3_600_000;
/**
 * Default time until a batch with actions expires. It is short, so that a node that returns late does not
 * make an outdated change.
 */
export const ACTIONS_EXPIRE_DEFAULT_MS = 900_000;
/** Default time until a roll-out expires. Its members start only when the origin says so. */
export const ROLLOUT_EXPIRES_DEFAULT_MS = 30 * 24 * 3_600_000;
/** Maximum of `-stage-delay`. */
export const STAGE_DELAY_MAX_MS = 7 * 24 * 3_600_000;
/** How long a batch that changes hosts waits for an earlier one that the node lacks. */
export const MISSING_BATCH_WAIT_MS = 30_000;
/** Notes in one report. Each is about an earlier batch that the node has skipped. */
export const REPORT_NOTES_MAX = 16;
/** Maximum time until a batch expires, unless it never does. */
export const BATCH_EXPIRES_MAX_MS = 365 * 24 * 3_600_000;
/** Maximum of `-max-failures`. */
export const ROLLOUT_MAX_FAILURES_MAX = 1_000_000;
/** How long a node that stops waits until its leave message is sent. */
export const LEAVE_TIMEOUT_MS = 5_000;
/** How long a node that stops waits until the origins have acknowledged its reports. */
export const REPORT_GRACE_MS = 3_000;
/** How long a daemon that stops lets running actions finish. */
export const STOP_GRACE_MS = 10_000;
/** How long a daemon that stops waits until the disk has stored what it must not lose. */
export const STATE_GRACE_MS = 10_000;
/** Time until a key operation expires. Nodes do not keep the key that it carries after that. */
export const KEY_OPERATION_EXPIRES_MS = 600_000;
/** Keys in a keyring; for a packet that no key decrypts, each key is tried. */
export const KEYRING_MAX_KEYS = 16;
/**
 * How far the clock of the signer of a batch may be ahead of a node's clock; Kerberos allows the
 * same (RFC 4120, section 5.2).
 */
export const SIGNED_CLOCK_TOLERANCE_MS = 5 * 60_000;
/**
 * A smaller jump of the wall clock is treated as a correction. A larger one may mean that the machine was
 * suspended.
 */
export const CLOCK_STEP_MIN_MS = 30_000;
/** Lines of the log that wait in memory if its reader stalls; further ones are dropped. */
export const LOG_BUFFER_MAX_BYTES = 128 * 1024;
/** How long a daemon that ends waits for the reader of its log. */
export const LOG_GRACE_MS = 1_000;
/** Size at which the audit log is rotated. */
export const AUDIT_FILE_MAX_BYTES = 16 * 1024 * 1024;
/** Rotated audit logs that are kept. */
export const AUDIT_FILES_KEPT = 8;
/** Refused batches that are recorded one by one per minute; further ones are counted. */
export const AUDIT_REFUSALS_PER_MINUTE = 60;
/** Default number of checks, each with its action, that run at once per CPU core. */
export const PARALLEL_PER_CORE = 4;
/** Checks that may run beyond `-max-parallel`, each for a batch that has no other check running. */
export const SPARE_BATCH_SLOTS = 4;
/**
 * Age at which the journal deletes acknowledged reports and collected results, counted while the node
 * runs.
 */
export const RESULTS_KEEP_MS = 30 * 24 * 3_600_000;
/** Total size of the batches in the journal; dissemination has the same limit. */
export const JOURNAL_BATCHES_MAX_BYTES = 256 * 1024 * 1024;
/** Total size of this node's acknowledged reports in the journal. */
export const JOURNAL_REPORTS_MAX_BYTES = 128 * 1024 * 1024;
/** The state database: above this, the results that this node collected as an origin are trimmed. */
export const JOURNAL_MAX_BYTES = 640 * 1024 * 1024;
/**
 * Members that a node saves, so that after a restart it can rejoin its cluster and count the missing members.
 * This is larger than any cluster that was measured.
 */
export const KNOWN_MEMBERS_MAX = 20_000;
/**
 * How long a node keeps the address of a former member; a whole cluster may be off for some days.
 */
export const KNOWN_MEMBERS_KEEP_MS = 7 * 24 * 3_600_000;
/** Sessions of other nodes that the link keeps a replay window for, of 1 KiB each. */
export const LINK_SESSIONS_MAX = 20_000;
/** Minimum payload of each fragment of a message except the last. */
export const FRAGMENT_MIN_BYTES = 512;
/** Messages in reassembly, from all senders. */
export const ASSEMBLIES_MAX = 1_024;
/** Messages in reassembly from one sender: four times as many as one sender sends at once. */
export const ASSEMBLIES_MAX_PER_SENDER = 64;
/** Total bytes of the messages in reassembly: four of maximum size. */
export const ASSEMBLIES_MAX_BYTES: number = 4 * GOSSIP_MESSAGE_MAX_BYTES;
/** Total bytes of the messages in reassembly from one sender: two of maximum size. */
export const ASSEMBLIES_MAX_BYTES_PER_SENDER: number = 2 * GOSSIP_MESSAGE_MAX_BYTES;

/** Longest silence. */
export const SILENCE_MAX_MS: number = 30 * 24 * 3_600_000;
/** Longest time for which a finding is accepted. */
export const ACCEPT_MAX_MS: number = 366 * 24 * 3_600_000;
/** Maximum length of the comment of a silence. */
export const COMMENT_MAX_BYTES = 1_000;
/** Shortest interval of a schedule. */
export const EVERY_MIN_MS = 1_000;
/** Longest interval of a schedule, and longest window of its `maxRepairs`. */
export const EVERY_MAX_MS: number = 7 * 24 * 3_600_000;
/** Maximum of `maxRepairs`, `maxFailures` and `alertAfter` of a schedule. */
export const SCHEDULE_COUNT_MAX = 1_000;
/** The default of `-max-store-size`. */
export const STORE_DEFAULT_BYTES: number = 10 * 2 ** 30;

/** The most items that a one-line message names. It only counts the others. */
export const NAMED_MAX = 5;
