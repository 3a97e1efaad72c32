/**
 * The commands `init`, `join-token` and `join`: their help and their flags.
 * @module
 */
import type { CommandDefinition } from "../config/help.ts";
import { LABEL, NODE_NAME, REMOTE_ADDRESS, TAGS } from "../config/value_kinds.ts";

/** The commands that set up the service of this host. */
export const SETUP_COMMAND_NAMES = ["init", "join-token", "join"] as const;

/** One of those commands. */
export type SetupCommand = typeof SETUP_COMMAND_NAMES[number];

/** Their part of the table of commands. */
export const SETUP_COMMANDS: Readonly<Record<SetupCommand, CommandDefinition>> = {
  init: {
    summary: "start a new cluster on this host: create a key, configure and start the service",
    details: "Needs root and the systemd unit gossipcheck.service. Refuses if this host is " +
      "configured for a cluster. Exit status: 0 the service runs, 1 it did not start (what was " +
      "written is removed), 2 bad usage (nothing was changed).",
  },
  "join-token": {
    summary: "print the secret line with which gcheck join adds a host to this cluster",
    details: "The line holds addresses of members, the label and the cluster keys. It lets its " +
      "holder run commands on the nodes. Exit status: 0 it was printed, 2 the configuration " +
      "has no key or cannot be read, 4 no daemon.",
  },
  join: {
    summary: "add this host to a cluster: read a join token from stdin, and start the service",
    details: "Needs root and the systemd unit gossipcheck.service. Refuses if this host is " +
      "configured for a cluster. Waits up to -timeout until the node has joined, or says why it " +
      "has not. Exit status: 0 it has joined, 1 it has not (what was written is removed), 2 bad " +
      "usage or token (nothing was changed).",
  },
};

const CONFIGURE = ["init", "join"] as const;

/** Their part of the table of flags. */
export const SETUP_FLAGS = {
  "node-name": {
    field: "nodeName",
    value: NODE_NAME,
    unset: "the host name",
    meaning: "For init and join: the name of this node, unique in the cluster.",
    commands: CONFIGURE,
  },
  tags: {
    field: "nodeTags",
    value: TAGS,
    unset: "none",
    meaning: "For init and join: the tags of this node.",
    commands: CONFIGURE,
  },
  advertise: {
    field: "advertise",
    value: REMOTE_ADDRESS,
    unset: "as for gossipcheckd",
    meaning: "For init and join: the address that other nodes use to reach this node.",
    commands: CONFIGURE,
  },
  label: {
    field: "label",
    value: LABEL,
    unset: "none",
    meaning: "For init: the label of the cluster.",
    commands: ["init"],
  },
} as const;
