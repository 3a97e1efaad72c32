/**
 * The commands that show and change the members, and those that set up the service of this host.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import { ACTIONS_EXPIRE_DEFAULT_MS } from "../../base/limits.ts";
import { UsageError } from "../../base/errors.ts";
import {
  LABEL,
  LISTEN_ADDRESS,
  NODE_NAME_SETTING,
  REMOTE_ADDRESS,
  TAGS,
} from "../../base/flags/value_kinds.ts";
import { COLUMNS } from "../inventory_columns.ts";
import { defineCommand, type TypedLine } from "./command.ts";
import { BATCH_EXIT_CODES, CHANGE_EXIT_CODES, INVALID_USAGE, NO_DAEMON } from "./exit_codes.ts";
import { ASKING, shared, SHARED_FLAGS } from "./shared_flags.ts";

/** The flags of `init` and `join` that configure this host's daemon. */
const NODE = {
  "node-name": {
    field: "nodeName",
    brief: "name of this member, instead of its host name",
    value: NODE_NAME_SETTING,
    unset: "the host name",
    meaning: "The name of this member, which must be unique in the cluster.",
  },
  tags: {
    field: "nodeTags",
    brief: "tags of this member",
    value: TAGS,
    unset: "none",
    meaning: "The tags of this member.",
  },
  advertise: {
    field: "advertise",
    brief: "address at which other members reach this one",
    value: REMOTE_ADDRESS,
    unset: "the daemon detects the address of this host",
    meaning: "The address that other members use to reach this member.",
  },
  http: {
    field: "nodeHttp",
    brief: "address of this member's web UI",
    value: LISTEN_ADDRESS,
    unset: "none",
    meaning: "The address on which this member serves the web UI, the API and the health " +
      "endpoints.",
  },
  "agent-check": {
    field: "nodeAgentCheck",
    brief: "address for HAProxy's agent-check",
    value: LISTEN_ADDRESS,
    unset: "none",
    meaning: "The address on which this member answers HAProxy's `agent-check`, which tells " +
      "HAProxy when to stop sending it traffic.",
  },
  ephemeral: {
    field: "ephemeral",
    brief: "this host is autoscaled",
    on: true,
    meaning: "Mark this host as autoscaled. When it stops, the cluster forgets it without an " +
      "alert. The -ephemeral flag of gossipcheckd has the details.",
  },
  "allow-member-lists": {
    field: "allowsMemberLists",
    brief: "with -trusted-keys, let templates list members",
    on: true,
    meaning: "With -trusted-keys: allow templates to list members, as a load balancer does. " +
      "Their names, addresses and tags are not signed.",
  },
  "trusted-keys": {
    ...SHARED_FLAGS["trusted-keys"],
    brief: "require signatures by these public keys",
    unset: "none, so this member needs no signatures",
    meaning: "A file of public Ed25519 keys, such as `id_ed25519.pub`. The member accepts only " +
      "what one of them has signed (-sign). The keys are copied to " +
      "`/etc/gossipcheck/trusted-keys`.",
  },
} as const;
const LOCAL_DAEMON = shared("server", "token-file", "timeout");

/** Raises `UsageError` for `-server ssh://`: these commands read and change the files of this host. */
function refuseSsh({ name, settings }: TypedLine<typeof LOCAL_DAEMON>): void {
  if (settings.server.ssh === undefined) return;
  throw new UsageError(
    `${name} works on this host, and takes no -server ssh://: run ` +
      `"ssh ${settings.server.hostname} sudo gcheck ${name}"`,
  );
}

/** The commands of this group, in the order in which help lists them. */
export const CLUSTER_COMMANDS = {
  "list-members": defineCommand({
    brief: "list the members (ls)",
    summary: "list the members of the cluster, as the daemon sees them",
    details: "For each member, the command shows the name, address, state, gossipcheck version " +
      "and tags. Use -target or -nodes to list only some members. The state is one of these:\n" +
      "- `alive`: the member responds.\n" +
      "- `suspect`: the member has stopped responding, and may be down.\n" +
      "- `failed`: the member is considered down.\n" +
      "- `left`: the member's daemon was shut down cleanly.",
    exitCodes: {
      0: "The members were listed.",
      2: "The command line is invalid, or -nodes names a member that does not exist.",
      4: NO_DAEMON,
    },
    examples: ["list-members -target role=web", "list-members -output csv"],
    aliases: ["members", "ls"],
    hasRows: true,
    onClusters: "question",
    flags: { ...shared("target", "nodes", "v"), ...ASKING },
  }),
  facts: defineCommand({
    brief: "show OS, memory and more",
    summary: "show the facts of the members, such as their OS, CPUs and memory, grouped by value",
    details: "Facts are values that each member detects about itself, such as its operating " +
      "system, architecture, kernel, CPUs and memory. You can use any fact in a -target " +
      "condition, as in `-target os=debian`. For a member that is down, the command shows the " +
      "last known facts.\n\n" +
      "By default, members with the same value are grouped together. With -columns or `-output " +
      "csv`, the output is an inventory with one row for each member.",
    exitCodes: {
      0: "The facts were shown.",
      2: "The command line is invalid, or -nodes names a member that does not exist.",
      3: "A member did not report the value of a column.",
      4: NO_DAEMON,
    },
    examples: [
      "facts -nodes 'web-*'",
      "facts -columns os,uptime,tags.role,package:nginx -output csv",
    ],
    hasRows: true,
    onClusters: "question",
    flags: {
      columns: {
        field: "inventoryColumns",
        brief: "columns of an inventory",
        value: COLUMNS,
        unset: "all facts",
        meaning: "The columns of the inventory. A column is the name of a fact, or one of " +
          "`address`, `version`, `tags`, `tags.KEY`, `uptime` and `package:NAME`. For `uptime` " +
          "and `package:NAME`, gcheck has to query the members, which requires a token with " +
          "check or admin permissions.",
      },
      ...shared("target", "nodes", "sign", "v"),
      ...ASKING,
    },
  }),
  tags: defineCommand({
    brief: "set or unset tags",
    summary: "set or unset the tags (labels) of members",
    details: "`set` takes one or more tags as KEY=VALUE, and `unset` takes one or more keys. " +
      "Without -nodes, the command changes the member that gcheck is connected to, which is " +
      "usually this host.\n\n" +
      "A change persists when the daemon restarts or reloads. It overrides the member's " +
      "configuration file, until you edit that tag in the configuration. The change is sent as a " +
      "batch, and members that restrict actions, for example with -no-actions, refuse it.",
    exitCodes: BATCH_EXIT_CODES,
    examples: ["tags set role=web -nodes web-1", "tags unset role"],
    argument: "TAG…",
    maxArguments: Infinity,
    steps: {
      set: { needs: "a tag, such as role=web", completes: "tags" },
      unset: { needs: "a tag, such as role", completes: "tag keys" },
    },
    defaultsToOwnNode: true,
    flags: {
      nodes: { ...SHARED_FLAGS.nodes, unset: "the member that gcheck is connected to" },
      ...shared("alive-only"),
      expires: { ...SHARED_FLAGS.expires, unset: formatDuration(ACTIONS_EXPIRE_DEFAULT_MS) },
      ...shared("sign", "v"),
      ...ASKING,
      timeout: { ...SHARED_FLAGS.timeout, meaning: "How long to wait for results." },
    },
  }),
  forget: defineCommand({
    brief: "remove down members",
    summary: "remove members that are down or shut down from the cluster",
    details: "Each NAME is the name of a member, or a pattern such as `'worker-*'` or " +
      "`web-[08-10]`. You can forget only members whose state is `failed` or `left`, and a " +
      "pattern matches only such members.\n\n" +
      "A forgotten member no longer appears in `gcheck list-members` or in the status, new " +
      "batches no longer target it, and its alerts end. Other members that are down, or " +
      "that join later, also learn of the removal. If the forgotten member comes back, it joins " +
      "the cluster again.",
    exitCodes: {
      ...CHANGE_EXIT_CODES,
      2: "The command line is invalid, or the named member is still alive or does not exist.",
    },
    examples: ["forget web-3", "forget 'worker-*'"],
    argument: "NAME…",
    maxArguments: Infinity,
    completes: "absent members",
    flags: { ...shared("sign", "v"), ...ASKING },
  }),
  init: defineCommand({
    brief: "start a new cluster",
    summary: "start a new cluster on this host: create a key, write the configuration, and start " +
      "the service",
    details: "The command requires root and systemd, and starts the daemon as " +
      "`gossipcheck.service`. It is idempotent, so you can safely run it again. If the host is " +
      "already configured differently, the command refuses to change it.",
    exitCodes: {
      0: "The service is running.",
      1: "The service did not start. The files that the command wrote were removed again.",
      2: "The command line is invalid, you are not root, the host has no systemd, " +
        "or the host is already configured differently. Nothing was changed.",
    },
    examples: [
      "init -cluster-name production -tags role=web",
      "init -advertise 10.0.0.5:3505 -http 127.0.0.1:3507",
    ],
    argumentRefusal: "init takes no argument: name the cluster with -cluster-name NAME",
    flags: {
      "cluster-name": {
        field: "clusterName",
        brief: "name of the cluster in alerts and the web UI",
        value: NODE_NAME_SETTING,
        unset: "the first 8 digits of the cluster's id",
        meaning: "The name of the cluster in alerts and in the web UI. Members that join inherit " +
          "it.",
      },
      ...NODE,
      label: {
        field: "label",
        brief: "label of the cluster",
        value: LABEL,
        unset: "none",
        meaning: "A label that keeps this cluster apart from others on the same network. Members " +
          "drop any traffic that has a different label.",
      },
      ...LOCAL_DAEMON,
    },
    permissions: { processes: true, files: true },
    validate: refuseSsh,
  }),
  "join-token": defineCommand({
    brief: "print a join token",
    summary: "print the confidential token that gcheck join needs to add a host to this " +
      "cluster",
    details: "The token contains the addresses of some members, and the name, label, id " +
      "and keys of the cluster. Protect it like a password, because anyone who has it can " +
      "run commands on all members.",
    exitCodes: {
      0: "The token was printed.",
      2: "The configuration of this host has no cluster key, or cannot be read.",
      4: NO_DAEMON,
    },
    examples: [
      "join-token | ssh web-2 sudo gcheck join",
      "join-token | ssh db-1 sudo gcheck join -tags role=db",
    ],
    flags: LOCAL_DAEMON,
    permissions: { processes: true, files: true },
    validate: refuseSsh,
  }),
  join: defineCommand({
    brief: "join a cluster",
    summary: "add this host to a cluster: read a join token from stdin, and start the service",
    details: "Get the join token by running `gcheck join-token` on an existing member. The " +
      "command requires root and systemd, and starts the daemon as `gossipcheck.service`. It is " +
      "idempotent, so you can safely run it again. If the host is already configured " +
      "differently, the command refuses to change it.\n\n" +
      "The command waits until this host has joined and another member can reach it. If that " +
      "does not happen within -timeout, it explains what is wrong.",
    exitCodes: {
      0: "The host has joined.",
      1: "The host has not joined. The files that the command wrote were removed again.",
      2: "The command line or the token is invalid, you are not root, the host has " +
        "no systemd, or the host is already configured differently. Nothing was changed.",
    },
    examples: ["join -tags role=db < token", "join -node-name worker-7 -ephemeral < token"],
    argumentRefusal: "join takes no argument: it reads the token from stdin",
    flags: {
      ...NODE,
      "no-signatures": {
        field: "needsNoSignatures",
        brief: "join a signed cluster without -trusted-keys",
        on: true,
        meaning: "Join without -trusted-keys, although other members require signatures. Root " +
          "on any member can then run commands on this host.",
      },
      ...LOCAL_DAEMON,
      timeout: {
        ...SHARED_FLAGS.timeout,
        meaning: "How long to wait until the member has joined.",
      },
    },
    permissions: { processes: true, files: true },
    validate: refuseSsh,
  }),
  leave: defineCommand({
    brief: "leave the cluster",
    summary: "remove this host from the cluster, and stop and disable its service",
    details: "The command requires root. It removes the key and the configuration that `gcheck " +
      "init` or `gcheck join` wrote, but keeps the daemon's state directory. It is idempotent, " +
      "so you can safely run it again.",
    exitCodes: {
      0: "The host has left the cluster.",
      2: INVALID_USAGE,
      3: "The host has left, but could not notify any other member. Run `gcheck forget NAME` on " +
        "another member.",
      4: "The daemon is running, but does not respond. Nothing was changed.",
    },
    examples: ["leave"],
    flags: { ...shared("sign"), ...LOCAL_DAEMON },
    permissions: { processes: true, files: true },
    validate: refuseSsh,
  }),
};
