/**
 * The settings of `gossipcheckd` for notifications.
 * @module
 */
import {
  limitedReceivers,
  parseReceivers,
  parseUrl,
  type Receiver,
  RECEIVER_KEYS,
} from "../../monitoring/alerts/receiver_settings.ts";
import type { ValueKind } from "../../base/flags/flag_table.ts";
import { durationBetween, durationOrNever, FILE } from "../../base/flags/value_kinds.ts";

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
    itemKeys: RECEIVER_KEYS,
    unset: "none",
    meaning: "The receivers of notifications, as a list of objects. Each object has a `name`, " +
      "and one of the keys `webhook`, `alertmanager`, `email` and `command`. Receivers contain " +
      "secrets, so prefer the configuration file to this flag. If several members have a " +
      "receiver with the same name, only one of these members sends each notification.",
  },
  "notify-wait": {
    field: "notifyWaitMs",
    value: WAIT,
    default: "10s",
    meaning: "How long to wait before sending a notification, so that further changes can be " +
      "grouped into it. This corresponds to `group_wait` in Alertmanager.",
    tradeOff: "A longer time sends fewer notifications. A shorter one sends them sooner.",
  },
  "alert-left-after": {
    field: "alertLeftAfterMs",
    value: durationOrNever({ least: 1_000, most: 7 * 24 * 3_600_000 }),
    default: "10m",
    meaning: "Raise an alert if a member that runs schedules stays shut down for this long. " +
      "`never` turns this alert off. Set this flag on the members that have receivers. If this " +
      "time is longer than half of -forget-after, half of -forget-after is used instead, so that " +
      "the alert comes before the member is forgotten.",
    tradeOff: "Choose a time that is longer than a reboot takes.",
  },
  heartbeat: {
    field: "heartbeat",
    value: SECRET_URL,
    unset: "none",
    meaning: "The URL of a dead man's switch, which is an external service that alerts you when " +
      "the calls stop. One member calls this URL every minute, as long as the cluster is able to " +
      "send alerts.",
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
    meaning: "CA certificates to trust for the heartbeat, in addition to those of the host.",
  },
} as const;
