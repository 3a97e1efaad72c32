/** The formulas are compared with values of memberlist's own tests and documentation. */
import { assertEquals, assertThrows } from "@std/assert";
import { parseDuration } from "../../base/duration.ts";
import { UsageError } from "../../base/errors.ts";
import {
  LAN_SETTINGS,
  PERIODIC_TASKS,
  pushPullScale,
  retransmitLimit,
  suspicionDurationMs,
  suspicionTimeoutMs,
  taskIntervalMs,
  validateSettings,
  wantedConfirmations,
} from "./config.ts";

Deno.test("suspicionTimeoutMs follows memberlist's", () => {
  const table = [[5, 1000], [10, 1000], [50, 1698], [100, 2000], [500, 2698], [1000, 3000]];
  for (const [members, expected] of table) {
    const timeout = suspicionTimeoutMs({ mult: 3, members: members!, intervalMs: 1_000 });
    assertEquals(Math.floor(timeout / 3), expected, `${members} members`);
  }
  assertEquals(suspicionTimeoutMs({ mult: 4, members: 0, intervalMs: 1_000 }), 4_000);
});

Deno.test("retransmitLimit follows memberlist's", () => {
  for (const [mult, members, expected] of [[3, 0, 0], [3, 1, 3], [3, 99, 6], [4, 1000, 16]]) {
    assertEquals(retransmitLimit(mult!, members!), expected, `${members} members`);
  }
});

Deno.test("pushPullScale follows memberlist's", () => {
  const table = [[0, 1], [32, 1], [33, 2], [64, 2], [65, 3], [128, 3], [1000, 6]];
  for (const [members, expected] of table) {
    assertEquals(pushPullScale(1_000, members!), expected! * 1_000, `${members} members`);
  }
});

Deno.test("suspicionDurationMs follows memberlist's table", () => {
  const table = [[0, 30_000], [1, 16_000], [2, 7_810], [3, 2_000], [4, 2_000], [5, 2_000]];
  for (const [confirmations, expected] of table) {
    const input = { confirmations: confirmations!, wanted: 3, minMs: 2_000, maxMs: 30_000 };
    assertEquals(suspicionDurationMs(input), expected, `${confirmations} confirmations`);
  }
  const unconfirmed = { confirmations: 0, wanted: 1, minMs: 2_000, maxMs: 30_000 };
  assertEquals(suspicionDurationMs(unconfirmed), 30_000, "one confirmation is wanted");
  const alone = { confirmations: 0, wanted: 0, minMs: 2_000, maxMs: 30_000 };
  assertEquals(suspicionDurationMs(alone), 2_000, "no confirmation is wanted");
});

Deno.test("wantedConfirmations is 0 if too few other members can confirm", () => {
  for (const [members, expected] of [[1, 0], [2, 0], [3, 0], [4, 2], [100, 2]]) {
    assertEquals(wantedConfirmations(4, members!), expected, `${members} members`);
  }
  assertEquals(wantedConfirmations(1, 100), 0);
});

/** memberlist v0.7.0, `config.go`, in the units of that file. */
const MEMBERLIST = {
  lan: {
    TCPTimeout: "10s",
    IndirectChecks: 3,
    RetransmitMult: 4,
    SuspicionMult: 4,
    SuspicionMaxTimeoutMult: 6,
    PushPullInterval: "30s",
    ProbeTimeout: "500ms",
    ProbeInterval: "1s",
    DisableTcpPings: false,
    AwarenessMaxMultiplier: 8,
    GossipNodes: 3,
    GossipInterval: "200ms",
    GossipToTheDeadTime: "30s",
  },
};

/** What memberlist does not have, from the documentation of `SwimSettings`. */
const OWN_SETTINGS = {
  tcpCheckEvery: 10,
  deadNodeReclaimMs: "30s",
  reconnectIntervalMs: "15s",
  failedKeptMs: "24h",
  leftKeptMs: "24h",
  deadOrLeftMax: 20_000,
  membersMax: 100_000,
  joinRetryMaxMs: "30s",
  applicationShare: 0.25,
  delegateMin: 0,
  delegateMax: 5,
};

/** memberlist's name of each setting that it has too. */
const MEMBERLIST_NAMES: Readonly<Record<string, keyof typeof MEMBERLIST.lan>> = {
  streamTimeoutMs: "TCPTimeout",
  indirectChecks: "IndirectChecks",
  retransmitMult: "RetransmitMult",
  suspicionMult: "SuspicionMult",
  suspicionMaxTimeoutMult: "SuspicionMaxTimeoutMult",
  pushPullIntervalMs: "PushPullInterval",
  probeTimeoutMs: "ProbeTimeout",
  probeIntervalMs: "ProbeInterval",
  tcpPings: "DisableTcpPings",
  awarenessMaxMultiplier: "AwarenessMaxMultiplier",
  gossipNodes: "GossipNodes",
  gossipIntervalMs: "GossipInterval",
  gossipToTheDeadMs: "GossipToTheDeadTime",
};

function settingsFrom(
  memberlist: typeof MEMBERLIST.lan,
  own: Readonly<Record<string, string | number>>,
): Record<string, unknown> {
  const value = (given: string | number | boolean) =>
    typeof given === "string" ? parseDuration(given) : typeof given === "boolean" ? !given : given;
  return Object.fromEntries([
    ...Object.entries(MEMBERLIST_NAMES).map(([name, theirs]) => [name, value(memberlist[theirs])]),
    ...Object.entries(own).map(([name, given]) => [name, value(given)]),
  ]);
}

Deno.test("the settings are memberlist's, with those that memberlist does not have", () => {
  assertEquals({ ...LAN_SETTINGS }, settingsFrom(MEMBERLIST.lan, OWN_SETTINGS));
  validateSettings(LAN_SETTINGS);
});

/** As documented at `SwimSettings`; times, where it says nothing, are at least 1 ms. */
const RANGES = {
  probeIntervalMs: [10, 3_600_000],
  probeTimeoutMs: [1, 1_000],
  indirectChecks: [0, 32],
  tcpCheckEvery: [0, 1_000_000],
  awarenessMaxMultiplier: [1, 100],
  suspicionMult: [1, 100],
  suspicionMaxTimeoutMult: [1, 100],
  retransmitMult: [1, 100],
  gossipIntervalMs: [1, Infinity],
  gossipNodes: [1, 32],
  gossipToTheDeadMs: [0, Infinity],
  pushPullIntervalMs: [1, Infinity],
  deadNodeReclaimMs: [0, Infinity],
  deadOrLeftMax: [1, Infinity],
  membersMax: [1, Infinity],
  applicationShare: [0, 1],
  delegateMin: [0, 5],
  delegateMax: [0, 255],
} as const;

Deno.test("each setting is valid from its minimum to its maximum and not beyond", () => {
  for (const [name, [low, high]] of Object.entries(RANGES)) {
    // A probe timeout is at most the probe interval, which is tried with a short timeout.
    const given = name === "probeIntervalMs"
      ? { ...LAN_SETTINGS, probeTimeoutMs: 10 }
      : LAN_SETTINGS;
    for (const value of [low, high]) validateSettings({ ...given, [name]: value });
    for (const value of high === Infinity ? [low - 1] : [low - 1, high + 1]) {
      assertThrows(() => validateSettings({ ...given, [name]: value }), UsageError, name);
    }
  }
  validateSettings({ ...LAN_SETTINGS, delegateMin: 5, delegateMax: 5 });
});

Deno.test("validateSettings names settings that are out of range or contradict each other", () => {
  const table = [
    [{ probeIntervalMs: 5 }, "probeIntervalMs is 5"],
    [{ suspicionMult: Number.NaN }, "suspicionMult is NaN"],
    [{ applicationShare: 1.5 }, "applicationShare is 1.5"],
    [{ probeTimeoutMs: 2_000 }, "probeTimeoutMs (2000) is above probeIntervalMs (1000)"],
    [{ delegateMin: 6 }, "delegateMin (6) is above delegateMax (5)"],
  ] as const;
  for (const [changes, message] of table) {
    assertThrows(() => validateSettings({ ...LAN_SETTINGS, ...changes }), UsageError, message);
  }
});

Deno.test("each task has its interval; that of push/pulls grows with the cluster", () => {
  const intervals = (members: number) =>
    PERIODIC_TASKS.map((task) => [task, taskIntervalMs(task, { settings: LAN_SETTINGS, members })]);
  const table = [
    ["probe", 1_000],
    ["gossip", 200],
    ["push_pull", 30_000],
    ["reconnect", 15_000],
    ["reap", 5_000],
  ];
  assertEquals(intervals(32), table);
  table[2] = ["push_pull", 60_000];
  assertEquals(intervals(33), table);
});
