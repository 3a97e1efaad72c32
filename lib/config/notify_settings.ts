/**
 * The settings of `gossipcheckd` for notifications.
 * @module
 */
import {
  limitedReceivers,
  parseReceivers,
  parseUrl,
  type Receiver,
} from "../notify/receiver_settings.ts";
import type { ValueKind } from "./flag_table.ts";
import { durationBetween, durationOrNever, FILE } from "./value_kinds.ts";

const RECEIVERS: ValueKind<readonly Receiver[]> = {
  placeholder: "JSON",
  parse: parseReceivers,
  join: (lists) => limitedReceivers(lists.flat()),
  isSecret: true,
  inFile: "json",
};
const SECRET_URL: ValueKind<string> = {
  placeholder: "URL",
  parse: (text) => parseUrl(text),
  isSecret: true,
};
const PROXY: ValueKind<string> = { ...SECRET_URL, parse: (text) => parseUrl(text, ["http"]) };
const WAIT: ValueKind<number> = durationBetween({ least: 1_000, most: 600_000 });

/** Part of `DAEMON_SETTINGS`. */
export const NOTIFY_SETTINGS = {
  notify: {
    field: "receivers",
    value: RECEIVERS,
    unset: "none",
    meaning: "Receivers of notifications: a list of maps, each with a name and one of webhook, " +
      "alertmanager, email and command. They hold secrets: prefer the configuration file. Of the " +
      "members that have a receiver with the same name, one sends.",
  },
  "notify-wait": {
    field: "notifyWaitMs",
    value: WAIT,
    default: "10s",
    meaning: "How long a change waits for others that go into the same notification.",
    tradeOff: "A longer time makes fewer messages; with a shorter one they come sooner.",
  },
  "alert-left-after": {
    field: "alertLeftAfterMs",
    value: durationOrNever({ least: 1_000, most: 7 * 24 * 3_600_000 }),
    default: "10m",
    meaning: "How long a member with schedules may stay shut down before it alerts, or never. It " +
      "counts on the members that have receivers. The member alerts after half of -forget-after if " +
      "that is sooner.",
    tradeOff: "It must be longer than a reboot.",
  },
  heartbeat: {
    field: "heartbeat",
    value: SECRET_URL,
    unset: "none",
    meaning: "URL that one member calls every minute while the cluster is able to alert, for a " +
      "dead man's switch.",
  },
  "heartbeat-proxy": {
    field: "heartbeatProxy",
    value: PROXY,
    unset: "none",
    meaning: "URL of an HTTP proxy for the heartbeat.",
  },
  "heartbeat-ca-file": {
    field: "heartbeatCaFile",
    value: FILE,
    unset: "none",
    meaning: "CA certificates that the heartbeat trusts beside those of the host.",
  },
} as const;
