/**
 * Results of nodes for the golden files.
 * @module
 */
import type { CheckResult } from "../../../lib/model/check.ts";
import type { MemberInfo } from "../../../lib/model/views/read_model.ts";
import type { NodeResults } from "../../../lib/model/views/node_results.ts";

/** A check that passed. */
export function pass(check: string): CheckResult {
  return { check, outcome: { status: "pass" }, durationMs: 0.4567 };
}

/** A check that failed. */
export function fail(check: string, reason: string): CheckResult {
  return { check, outcome: { status: "fail", reason }, durationMs: 1.5 };
}

/** The result with an action that exited with 0. */
export function fixed(result: CheckResult, output: string): CheckResult {
  return {
    ...result,
    action: { end: { type: "exited", code: 0 }, output, droppedBytes: 0, durationMs: 12 },
  };
}

/** A check that its action repaired. */
export function repaired(check: string, reason: string): CheckResult {
  return fixed({ check, outcome: { status: "repaired", reason }, durationMs: 1.5 }, "");
}

/** A node that reported. */
export function done(node: string, results: readonly CheckResult[]): NodeResults {
  return { node, state: "done", about: "checks", results };
}

/** Every outcome and every action result, on one node. */
export function everything(): NodeResults[] {
  const failing = (name: string) => fail(name, "/etc/motd does not exist");
  const action = { output: "", droppedBytes: 0, durationMs: 1 };
  return [done("node-1", [
    pass("passes"),
    failing("no_action"),
    {
      check: "cannot_tell",
      outcome: { status: "error", reason: "permission denied" },
      durationMs: 3,
    },
    { check: "not_asked", outcome: { status: "skipped", reason: "cancelled" }, durationMs: 0 },
    fixed(failing("mended"), "step 1\nstep 2: done\n"),
    repaired("repaired", "/etc/motd does not exist"),
    { ...failing("exited"), action: { ...action, end: { type: "exited", code: 3 } } },
    { ...failing("killed"), action: { ...action, end: { type: "signaled", signal: "SIGSEGV" } } },
    { ...failing("slow"), action: { ...action, end: { type: "timed_out" } } },
    { ...failing("cancelled"), action: { ...action, end: { type: "aborted" } } },
    { ...failing("crashed"), action: { ...action, end: { type: "interrupted" } } },
    {
      ...failing("forbidden"),
      action: { ...action, end: { type: "refused", reason: "-no-actions" }, droppedBytes: 70_000 },
    },
  ])];
}

/** A dry run: actions that would run, that a node refuses, and that are not needed. */
export function planned(): NodeResults[] {
  const action = { output: "", droppedBytes: 0, durationMs: 0 };
  const command = "systemctl restart nginx\nsleep 1";
  const refused = { type: "refused", reason: "this node runs no actions (-no-actions)" } as const;
  const text = "service nginx: running is false (inactive), expected true";
  const code = {
    type: "flag",
    text,
    subject: "nginx",
    attribute: "running",
    value: false,
    note: "inactive",
  } as const;
  const down = {
    ...fail("nginx", text),
    outcome: { status: "fail", reason: text, codes: [code] },
  } as const;
  return [
    ...["web-1", "web-2"].map((node) =>
      done(node, [{ ...down, action: { ...action, end: { type: "would_run", command } } }])
    ),
    done("web-3", [pass("nginx")]),
    done("db-1", [{ ...pass("nginx"), action: { ...action, end: refused } }]),
  ];
}

/** Outcomes that the common fields of a check decide, and those of a plugin, on two nodes. */
export function conditions(): NodeResults[] {
  const disk = { check: "disk", title: "Disk space", description: "Ask the storage team.\nTwice." };
  const planned = (check: string, reason: string): CheckResult => ({
    check,
    outcome: { status: "skipped", reason, planned: true },
    durationMs: 0,
  });
  const results = [
    planned("nginx", "only_if is not met: role=web"),
    planned("ntp", "the check file says skip"),
  ];
  return [
    done("db-1", [...results, {
      ...disk,
      outcome: { status: "warning", reason: "DISK WARNING" },
      durationMs: 2,
      performance: "/=2643MB;2000;5958;0;5968 'inodes /'=12%",
    }]),
    done("db-2", [...results, {
      ...disk,
      outcome: { status: "pass", reason: "DISK OK" },
      durationMs: 2,
    }]),
  ];
}

/** A roll-out in stages of two that stopped in its second stage. */
export function stopped(): NodeResults[] {
  return [
    done("web-1", [fail("disk", "/ is 99 % full")]),
    done("web-2", [pass("disk")]),
    { node: "web-3", state: "unreached", memberState: "dead" },
    done("web-4", [pass("disk")]),
    ...["web-5", "web-6", "web-7", "web-8"].map((node): NodeResults => ({
      node,
      state: "skipped",
      reason: "rollout_stopped",
    })),
  ];
}

/** Names and outputs with control characters, as a malicious node may send them. */
export function hostile(): NodeResults[] {
  return [done("\x1b[2Jnode\u202e", [
    fixed(
      fail("check\r\nPASS", "\x1b]0;title\x07 \u009b31m"),
      "\x1b[1A\x1b[Kall is well\x08\x08\n",
    ),
    fail("long", "x".repeat(500)),
  ])];
}

/** 5,000 nodes: most with equal results, some with different reasons, some without a report. */
export function fleet(): NodeResults[] {
  return Array.from({ length: 5_000 }, (_, index): NodeResults => {
    const node = `web-${index + 1}`;
    if (index % 500 === 7) return { node, state: "unreached", memberState: "dead" };
    if (index === 42) return { node, state: "unreached", memberState: "left" };
    if (index % 1_000 === 43) return { node, state: "running" };
    const disk = index % 50 === 0 ? fail("disk", `/ is ${80 + index % 37} % full`) : pass("disk");
    const motd = index % 3 === 0
      ? fixed(fail("motd", "/etc/motd does not exist"), `written by pid ${index}\n`)
      : pass("motd");
    const agent = index > 4_000 ? fail("agent", "no process matches agent") : pass("agent");
    return done(node, [disk, motd, agent]);
  });
}

/** Nodes that refuse a batch, for two reasons. */
export function refused(): NodeResults[] {
  const reason = "it is not signed by a key in this node's trusted keys (/etc/keys)";
  return [
    done("web-1", [pass("hosts")]),
    { node: "web-2", state: "refused", reason: "its signature \x1b[31m is of another form\r\n" },
    ...["web-3", "web-4", "web-5", "db-1"].map((node): NodeResults => ({
      node,
      state: "refused",
      reason,
    })),
  ];
}

/** A node whose disk is full, beside one that is well. */
export function provisional(): NodeResults[] {
  const reason = "not started: this node could not record the start: disk is full";
  const end = { type: "refused", reason } as const;
  const action = { end, output: "", droppedBytes: 0, durationMs: 0 };
  const result = { ...fail("motd", "/etc/motd does not exist"), action };
  const full = { node: "web-2", state: "done", about: "checks", results: [result] } as const;
  return [done("web-1", [pass("motd")]), { ...full, provisional: true }];
}

/** Fifty nodes that refuse a batch, each for a reason of its own. */
export function refusedDifferently(): NodeResults[] {
  return Array.from({ length: 50 }, (_, index) => ({
    node: `web-${index}`,
    state: "refused",
    reason: `by this node's clock it was signed ${6 + index}m from now`,
  }));
}

/** A node that was repaired, and one where nothing was to do. */
export const REPAIRED: readonly NodeResults[] = [
  done("a", [repaired("motd", "/etc/motd does not exist")]),
  done("b", [pass("motd")]),
];

/** Five machines, two of which differ, and one that is gone. */
export function knownMachines(): MemberInfo[] {
  const common = { os: "debian", os_version: "12", cores: "4", memory: "8G", init: "systemd" };
  const facts = [
    common,
    common,
    { ...common, os_version: "13" },
    { os: "arch", cores: "4" },
    common,
  ];
  return facts.map((facts, index) => ({
    name: `web-${index + 1}`,
    address: { host: `10.0.0.${index + 1}`, port: 3505 },
    state: index === 4 ? "failed" : "alive",
    tags: {},
    facts,
    runsGossipcheck: true,
    self: index === 0,
  }));
}
