/** Every field of a reply is marked, and the filter hides what is marked as for admin only. */
import {
  assertEquals,
  assertMatch,
  assertNotEquals,
  assertNotMatch,
  assertStrictEquals,
  assertStringIncludes,
  assertThrows,
} from "@std/assert";
import { MEMBER_SAMPLE, RUN_SAMPLE } from "../../../tests/support/samples/fleet_samples.ts";
import { boolean, type Codec, list, optional, record, trailing } from "../../base/msgpack_codec.ts";
import { checkNamed } from "../../../tests/support/samples/batches.ts";
import { definitionWith } from "../../../tests/support/samples/schedules.ts";
import { encodeContent, entryOf } from "../../gossip/replication/entry.ts";
import { DEFINITIONS, encodeDefinition } from "../../operations/schedules/definition.ts";
import { encodeVersions } from "../../operations/schedules/versions.ts";
import { CHECK_RESULT } from "../../model/check_codec.ts";
import { wholeOutput } from "../../model/excerpts.ts";
import { HIDDEN_OUTPUT } from "../../model/hidden.ts";
import { embedReason } from "../../model/private_span.ts";
import { decodeReport, encodeReport, REPORT } from "../../model/report.ts";
import { describeFailure } from "../../model/views/failure_text.ts";
import { refusedAction } from "../../checks/outcomes.ts";
import { describeCause, explainRepair } from "../../operations/deployments/cause.ts";
import { decodeDrain, encodeDrain, nextDrain } from "../../operations/drains/states.ts";
import { ReplyFilter } from "./hidden_replies.ts";
import { REPLIES } from "./requests.ts";
import { admin, open } from "../../model/visibility.ts";

Deno.test("every field of a reply is marked as open or as for admin only", () => {
  const listUnmarked = (path: string, { mark, properties }: Codec<unknown>): string[] =>
    mark
      ? []
      : properties?.flatMap(({ key, codec }) => listUnmarked(`${path}.${key}`, codec)) ?? [path];
  const replies = Object.entries(REPLIES).flatMap(([type, fields]) =>
    listUnmarked(type, record(fields))
  );
  assertEquals([...replies, ...listUnmarked("a report", REPORT)], []);
});

Deno.test("a mark survives the wrappers of a codec, and no object is open as a whole", () => {
  assertEquals(trailing(list(admin(boolean))).mark, "all");
  assertThrows(() => open(optional(list(record({ secret: boolean })))), RangeError);
});

const DIGEST = "ab".repeat(32);
const DIFFERENCE = "would change: content\n--- old\n+++ new\n@@ -1 +1 @@\n-hunter2\n+hunter3";

/** Results as earlier releases store them, and what other roles get in their place. */
const RESULTS = [
  [
    { copy: "planned", output: { text: DIFFERENCE, droppedBytes: 9, digest: DIGEST, status: 0 } },
    {
      copy: "planned",
      output: { text: "would change: content\ndifference: (hidden)", droppedBytes: 0, status: 0 },
    },
  ],
  [
    { output: { text: DIFFERENCE, end: "+hunter4", droppedBytes: 9, status: 0 } },
    { output: { text: HIDDEN_OUTPUT, droppedBytes: 0, status: 0 } },
  ],
  ...[
    ['/f: content is "a\\"…hunter2", expected "x"', '/f: content is (hidden), expected "x"'],
    [
      '/f: mode is "0600", expected "0644"; content is "hunter2\\…, expected "x"',
      '/f: mode is "0600", expected "0644"; content is (hidden), expected "x"',
    ],
    ['/f: content is "hunter2', "/f: content is (hidden)"],
    [
      '/f: content cannot be compared: "hunter2" is not valid JSON',
      "/f: content cannot be compared: (hidden)",
    ],
  ].map((reasons) => reasons.map((reason) => ({ outcome: { status: "fail", reason } }))),
  [`stdin:${DIGEST} copy`, "stdin:(hidden) copy"].map((command) => ({
    action: { end: { type: "would_run", command }, output: "", droppedBytes: 0, durationMs: 0 },
  })),
].map((pair) =>
  pair.map((each) => ({ check: "a", outcome: { status: "pass" }, durationMs: 1, ...each }))
);

Deno.test("no reply with a result has the content, the difference or the digest of a file", () => {
  const filter = new ReplyFilter();
  for (const [result, hidden] of RESULTS) {
    const report = encodeReport({ type: "checks", results: [result] });
    const progress = { type: "progress", members: [{ state: "done", node: "a", report }] };
    assertEquals(decodeReport(filter.apply(progress).members[0].report).results, [hidden]);
    const run = { ...RUN_SAMPLE, checks: [{ ...RUN_SAMPLE.checks[0], result }] };
    assertEquals(filter.apply({ type: "run", run }).run.checks[0].result, hidden);
    const member = { ...MEMBER_SAMPLE, runs: [run], repairs: [{ result }] };
    const [{ runs, repairs }] = filter.apply({ type: "status", members: [member] }).members;
    assertEquals([runs[0].checks[0].result, repairs[0].result], [hidden, hidden]);
    assertEquals(filter.apply({ type: "history", events: [{ result }] }).events, [{
      result: hidden,
    }]);
  }
  const output = { text: "curl 8.1 -> 8.2", droppedBytes: 0, isFinding: true };
  const open = { type: "history", events: [{ result: { ...RESULTS[1][0], output } }] };
  assertStrictEquals(filter.apply(open), open);
});

Deno.test("only in a result of an older release do the words decide what quotes a service", () => {
  const filter = new ReplyFilter();
  const send = (result) => CHECK_RESULT.decode(CHECK_RESULT.encode(result), "it");
  const view = (result) =>
    send(filter.apply({ type: "history", events: [{ result }] }).events[0].result);
  const starts = [
    'the change of "a" was undone: the restart failed with exit 1: ',
    'on n1 the change of "a" was undone: the start of b.service timed out: ',
    'its service has not started with it: the repair of "it: runs" failed with exit 1: ',
    "app/runs failed on n1: its repair ended with exit 1: ",
    "app/a failed on n1: validate wrote: ",
  ];
  const output = "hunter2\nFailed to start shop.service: Unit shop.service not found.\n";
  const action = { end: { type: "exited", code: 5 }, output, droppedBytes: 0, durationMs: 0 };
  for (const start of starts) {
    const reason = `${start}hunter2 (a); b`;
    const result = { check: "a", outcome: { status: "fail", reason }, durationMs: 1, action };
    const shown = { ...result, action: { ...action, output: HIDDEN_OUTPUT } };
    assertEquals([view(result), view(send(result))], [shown, shown]);
    assertEquals(embedReason(send(result).outcome), reason);

    const stored = ["a", ["fail", reason], 1, [["exited", 5], output, 0, 0]];
    const older = CHECK_RESULT.decode(stored, "it");
    for (const each of [older, send(older)]) {
      assertEquals(each.outcome.reason, reason);
      assertEquals(view(each).outcome.reason, `${start}(hidden)`);
      assertNotMatch(JSON.stringify([view(each), embedReason(each.outcome)]), /hunter2/);
    }
  }
});

Deno.test("no version in the entry of a schedule has a password", () => {
  const check = { ...checkNamed("login"), action: "mysql --password=hunter2" };
  const definition = definitionWith({ checks: [check] });
  const assigned = { definition, nodes: ["a"] };
  const value = encodeVersions({
    present: definition,
    previous: encodeDefinition(definition),
    stage: { ...assigned, kept: [assigned] },
  });
  const content = {
    collection: DEFINITIONS,
    key: "db",
    removals: 0,
    counter: 1,
    writer: "a",
    value,
  };
  const { entry } = new ReplyFilter().apply({
    type: "entry",
    entry: entryOf(encodeContent(content)),
  });
  assertEquals(new TextDecoder().decode(value).match(/hunter2/g).length, 4);
  assertNotMatch(new TextDecoder().decode(entry.content), /hunter2/);
});

Deno.test("the line of a journal that 0.9.0 has copied into the output of a repair is hidden", () => {
  const excerpts = [{ kind: "service_log", text: "starting\nerror: hunter2\n" }];
  const events = [{
    result: {
      action: {
        end: { type: "exited", code: 1 },
        output: "error: hunter2\n",
        excerpts,
        droppedBytes: 0,
      },
    },
  }];
  const { action } = new ReplyFilter().apply({ type: "history", events }).events[0].result;
  assertEquals(action.output, "log of the service: (hidden); a token of the role admin shows it\n");
});

Deno.test("the journal that 0.9.0 has stored for a service with an action is hidden", () => {
  const journal = "Starting shop.service - Shop...\nerror: hunter2\n";
  const problem =
    "Job for shop.service failed because the control process exited with error code.\n";
  const read = (output: string, droppedBytes = 0) => {
    const stored = ["runs", ["fail", "no"], 1, [["exited", 1], output, droppedBytes, 1]];
    const result = CHECK_RESULT.decode(stored, "it");
    const [event] = new ReplyFilter().apply({ type: "history", events: [{ result }] }).events;
    assertStringIncludes(wholeOutput(result.action), output, "admin still reads all of it");
    return `${JSON.stringify(event)} ${describeFailure(result)}`;
  };
  assertNotMatch(read(`error: hunter2\n${problem}`), /hunter2/);
  assertNotMatch(read(journal, 100), /hunter2/);
  // This is the output of an action that calls systemctl itself.
  assertStringIncludes(read(`${problem}See "systemctl status shop.service".\n`), "Job for");
});

Deno.test("the hashes of versions can be compared, and are no digest of the schedule", () => {
  const filter = new ReplyFilter();
  const hash = "ab".repeat(12);
  const shown = (hash: string, by = filter) =>
    by.apply({ type: "run", run: { version: { counter: 1, hash } } }).run.version.hash;
  const { schedule } = filter.apply({ type: "schedule", schedule: { version: { hash } } });
  assertEquals([shown(hash), shown(`${hash}+`)], [schedule.version.hash, `${shown(hash)}+`]);
  for (const other of [hash, shown("cd".repeat(12)), shown(hash, new ReplyFilter())]) {
    assertNotEquals(shown(hash), other);
  }
});

Deno.test("the codes of an outcome go if a text of theirs is hidden, and stay otherwise", () => {
  const shown = (command: string) => {
    const reason = `${command}: status is 1 (no), expected 0`;
    const codes = [{ type: "command_failed", text: reason, command, status: 1, line: "no" }];
    const events = [{ result: { outcome: { status: "fail", reason, codes } } }];
    return new ReplyFilter().apply({ type: "history", events }).events[0].result.outcome;
  };
  const reason = '"stdin:(hidden)": status is 1 (no), expected 0';
  assertEquals(shown(`"stdin:${DIGEST}"`), { status: "fail", reason });
  assertEquals(shown('"true"').codes.length, 1);
});

Deno.test("the bytes and the digest of an output are hidden, and equal outputs stay equal", () => {
  const filter = new ReplyFilter();
  const shown = (digest) => {
    const output = {
      text: "a",
      droppedBytes: 1,
      end: "c",
      digest,
      binary: { bytes: Uint8Array.of(1) },
    };
    return filter.apply({ type: "history", events: [{ result: { output } }] }).events[0].result
      .output;
  };
  assertEquals(shown(DIGEST), {
    text: HIDDEN_OUTPUT,
    droppedBytes: 0,
    digest: shown(DIGEST).digest,
  });
  assertNotMatch(shown(DIGEST).digest, /abababab/);
  assertNotEquals(shown(DIGEST), shown("cd".repeat(32)));
});

Deno.test("the cause of a drain or of a deployment says how an action has ended, without its line", () => {
  const filter = new ReplyFilter();
  const outcome = { status: "fail", reason: "no" };
  for (const end of [{ type: "exited", code: 3 }, { type: "timed_out", survivors: "sh" }]) {
    const result = {
      check: "a",
      outcome,
      action: { end, output: "error: (a); hunter2\n", droppedBytes: 0 },
    };
    const cause = describeCause([{
      node: "n1",
      schedule: "app",
      check: "a",
      ...explainRepair(result),
    }]);
    const members = ["roll-out 1 failed", "a repair of schedule app failed: a"]
      .map((head) => ({ drain: { failure: `${head}: ${describeFailure(result)}` } }));
    const replies = [
      { type: "deployment_record", record: { cause } },
      { type: "schedule", schedule: { deployWarning: { reason: `because ${cause}` } } },
      ...members.map((member) => ({ type: "status", members: [member] })),
    ];
    for (const reply of replies) {
      assertMatch(JSON.stringify(reply), /hunter2/);
      assertMatch(JSON.stringify(filter.apply(reply)), /(?:exit 3|timed out): \(hidden\)\)?"/);
    }
  }
  const drain = { failure: 'roll-out 1 failed: "cat a b": status is 1 (hunter2), expected 0' };
  assertEquals(filter.apply({ type: "status", members: [{ drain }] }).members[0].drain, {
    failure: 'roll-out 1 failed: "cat a b": status is 1, expected 0',
  });
});

Deno.test("the output of a plugin is hidden, however it begins, also in the cause of a drain", () => {
  for (const reason of ["CRITICAL hunter2", '"db": status hunter2', "the command: value hunter2"]) {
    const output = { text: reason, droppedBytes: 0, status: 2 };
    const result = { check: "command", outcome: { status: "fail", reason }, output };
    const drain = { failure: `roll-out 1 failed: ${describeFailure(result)}` };
    const replies = [
      { type: "history", events: [{ result }] },
      { type: "status", members: [{ drain }] },
    ];
    for (const reply of replies) {
      assertMatch(JSON.stringify(reply), /hunter2/);
      assertNotMatch(JSON.stringify(new ReplyFilter().apply(reply)), /hunter2/);
    }
  }
});

Deno.test("the reason why a roll-out has paused quotes no file", () => {
  const rollout = { objection: 'no longer passes: a: /f: content is "hunter2", expected "x"' };
  assertEquals(new ReplyFilter().apply({ type: "state", state: { rollout } }).state.rollout, {
    objection: 'no longer passes: a: /f: content is (hidden), expected "x"',
  });
});

Deno.test("a plain string of this release is shown, although it sounds like a journal", () => {
  const text = "the restart failed with status 3: hunter2";
  const failure = nextDrain(
    { state: "changing" },
    { type: "end", failure: text, isChanged: true },
    {},
  );
  // A later change that ends before it has started keeps the earlier failure.
  const keep = (drain) => {
    const next = nextDrain(decodeDrain(encodeDrain(drain)), { type: "drain", limitMs: 1 }, {});
    return nextDrain(next, { type: "end", failure: "other", isChanged: false }, {});
  };
  const store = (action) =>
    CHECK_RESULT.decode(
      CHECK_RESULT.encode({
        check: "a",
        outcome: { status: "fail", reason: "no" },
        durationMs: 1,
        action,
      }),
      "it",
    );
  const refused = refusedAction(text);
  const replies = [
    { type: "status", members: [{ drain: keep(failure) }] },
    { type: "history", events: [{ result: store(refused) }] },
    { type: "error", message: describeFailure(store(refused)) },
  ];
  for (const reply of replies) {
    assertStringIncludes(JSON.stringify(new ReplyFilter().apply(reply)), text);
  }
});
