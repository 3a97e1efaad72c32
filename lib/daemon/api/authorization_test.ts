import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { encode } from "@std/msgpack";
import {
  answerTo,
  CHECK,
  HandlerBench,
  ORDER,
} from "../../../tests/support/fakes/handler_bench.ts";
import { testId } from "../../../tests/support/samples/batches.ts";
import { REQUESTS } from "../../../tests/support/samples/client_samples.ts";
import { type Caller, OWNER, ROLES } from "../../operations/security/tokens/caller.ts";
import { confinedBody } from "../../operations/security/tokens/confinement.ts";
import { CHECK_TYPES } from "../../checks/registry.ts";
import { type BatchContent, encodeBatchContent } from "../../model/batch.ts";
import { encodeWantedFile } from "../../model/fetch.ts";
import { type BatchBody, encodeBody } from "../../model/body.ts";
import type { Check } from "../../model/check.ts";
import { CHECK as CHECK_CODEC } from "../../model/check_codec.ts";
import { denial } from "./authorization.ts";
import type { Request } from "./protocol.ts";

const CI: Caller = { token: "ci", role: "check" };
const READS = [
  "members",
  "batches",
  "results",
  "status",
  "member_status",
  "history",
  "deployments",
  "availability",
  "compare_hidden",
  "schedules",
  "silences",
  "notices",
  "secrets",
  "entry",
  "login_link",
  "identity",
];
const FILE: Check = { name: "a", type: "file_exists", fields: { path: "/a" }, actionTimeoutMs: 1 };
const COMMAND = { type: "command", fields: { command: "true" } };
const FETCH: Request = {
  type: "fetch",
  order: { ...ORDER, body: encodeWantedFile({ path: "/a", maxBytes: 9 }) },
  patienceMs: 9,
};

function sending(body: BatchBody | Uint8Array): Request {
  const bytes = body instanceof Uint8Array ? body : encodeBody(body);
  return { ...CHECK, wait: false, order: { ...ORDER, body: bytes } };
}

function checking(changes: Partial<Check>): Request {
  return sending({ type: "checks", checks: [FILE, { ...FILE, name: "b", ...changes }] });
}

function signed(changes: Partial<BatchContent>): Request {
  const content = encodeBatchContent({
    id: testId(0),
    originName: "me",
    issuedAtMs: 1,
    expiresAtMs: 0,
    target: {},
    held: false,
    body: ORDER.body,
    sender: { token: "ci" },
    ...changes,
  });
  return { ...CHECK, order: { type: "signed", content, signature: new Uint8Array(96) } };
}

const denialOf = (request: Request, caller = CI) => denial(caller, request, () => ({}));

for (const role of ROLES) {
  Deno.test(`role ${role}: every request is allowed or forbidden as the manual says`, async () => {
    for (const [type, [sample]] of Object.entries(REQUESTS)) {
      const bench = new HandlerBench();
      const request = { check: checking({}), fetch: FETCH }[type] ?? sample!;
      const [first] = await answerTo(bench.handler, request, { token: "t", role });
      const isAllowed = role === "admin" || (role !== "metrics" && READS.includes(type)) ||
        (role === "operator" && type === "pause") ||
        (role === "check" && type === "check");
      assertEquals(first?.type === "error" && first.code === "forbidden", !isAllowed, type);
      assertEquals(bench.submitted.length, Number(type === "check" && isAllowed));
    }
    const ofToken: Request = { type: "entry", collection: "tokens", key: "ci" };
    assertEquals(denialOf(ofToken, { token: "t", role }) === undefined, role === "admin");
  });
}

Deno.test("a signed fetch must name the token of its caller", () => {
  const request: Request = { ...FETCH, order: signed({}).order };
  assertEquals(denialOf(request, { token: "ci", role: "admin" }), undefined);
  assertStringIncludes(denialOf(request, { token: "t", role: "admin" })!, "for another token");
});

Deno.test("a refusal names the role that is enough for the batch", () => {
  const operator: Caller = { token: "t", role: "operator" };
  assertStringIncludes(denialOf(checking({}), operator)!, "needs the role check");
  assertStringIncludes(denialOf(checking(COMMAND), operator)!, "needs the role admin");
});

Deno.test("role check: each check type that runs a user's program is forbidden, also in only_if", () => {
  const forbidden = (changes: (probed: Pick<Check, "type" | "fields">) => Partial<Check>) =>
    CHECK_TYPES.filter(({ name, example }) =>
      denialOf(checking(changes({ type: name, fields: example })))
    ).map(({ name }) => name);
  const expected = CHECK_TYPES.filter(({ runs }) => runs.program === "user").map(({ name }) =>
    name
  );
  assertEquals(expected.includes("command"), true);
  assertEquals(forbidden((probed) => probed), expected);
  assertEquals(forbidden((check) => ({ onlyIf: { type: "check", check } })), expected);
});

Deno.test("role check: what changes something, or might on a later release, is forbidden", () => {
  const http = (method: string) => ({ type: "http", fields: { url: "http://a/", method } });
  const items = CHECK_CODEC.encode({ ...FILE, detach: true }) as [];
  const later = encode(["checks", [[...items, ...Array(9).fill(null), "later setting"]]]);
  const cases: [Request, string][] = [
    [checking({ action: "reboot" }), 'check "b" has an action'],
    [checking({ action: "", skip: true }), "has an action"],
    [checking({ ...COMMAND, skip: true }), "runs a command"],
    [sending({ type: "dry_run", checks: [{ ...FILE, ...COMMAND }] }), "runs a command"],
    [sending({ type: "dry_run", checks: [FILE], showsFiles: true }), "has -diff"],
    ...["POST", "PUT", "PATCH", "DELETE", "{{tags.method}}"].map((method): [Request, string] => [
      checking(http(method)),
      `the method "${method}"`,
    ]),
    [checking({ onlyIf: { type: "check", check: http("POST") } }), "has an only_if that sends"],
    [checking({ type: "later" }), 'unknown type "later"'],
    [checking({ fields: { path: "/a", wipe: true } }), 'unknown field "wipe"'],
    [sending(later), "a setting that this daemon does not know"],
    [sending(Uint8Array.of(1)), "cannot be read"],
    [sending({ type: "keys", operation: { type: "list" } }), "cluster keys"],
    [
      signed({ body: encodeBody({ type: "checks", checks: [{ ...FILE, action: "x" }] }) }),
      "action",
    ],
    [signed({ precedence: { rank: 9, after: [], endedRank: 0 } }), "queued with the batches"],
    [{ ...CHECK, order: { type: "signed", content: ORDER.body, signature: ORDER.body } }, "read"],
  ];
  for (const [request, why] of cases) assertStringIncludes(denialOf(request) ?? "allowed", why);
  for (const method of ["GET", "HEAD", "OPTIONS"]) assert(!denialOf(checking(http(method))));
  assert(!denialOf(sending({ type: "dry_run", checks: [{ ...FILE, action: "reboot" }] })));
  const patch = { ...FILE, type: "updates", fields: { pending: 0, repair: true }, action: ":" };
  assertStringIncludes(
    denialOf(sending({ type: "dry_run", checks: [patch] }))!,
    "refreshes the package index",
  );
});

Deno.test("role check: steers only its own batches, and none that changes something", () => {
  const acts = encodeBody({ type: "checks", checks: [{ ...FILE, action: "reboot" }] });
  const reads = encodeBody({ type: "checks", checks: [FILE] });
  for (const type of ["pause", "resume", "cancel"] as const) {
    const may = (body: Uint8Array, token?: string) =>
      !denial(CI, { type, batchId: testId(0) }, () => ({ body, sender: token ? { token } : {} }));
    assertEquals(
      [may(reads, "ci"), may(reads, "other"), may(reads), may(acts, "ci")],
      [true, false, false, false],
    );
  }
});

Deno.test("a batch names the token that sent it, whatever the client states", async () => {
  const bench = new HandlerBench();
  const order = { ...ORDER, body: encodeBody({ type: "checks", checks: [FILE] }) };
  const sender = { user: "build", token: "other" };
  for (const caller of [CI, OWNER]) {
    await answerTo(bench.handler, { ...CHECK, wait: false, order: { ...order, sender } }, caller);
  }
  assertEquals(bench.submitted.map(({ order }) => order.type === "unsigned" && order.sender), [
    { user: "build", token: "ci" },
    { user: "build" },
  ]);
  assertStringIncludes(denialOf(signed({ body: order.body })) ?? "", "not confined");
  const confined = signed({ body: confinedBody(order.body, ["/"]) });
  assert(!denialOf(confined));
  assertStringIncludes(denialOf(confined, { ...CI, paths: ["/srv"] }) ?? "", "not confined");
  for (const caller of [OWNER, { token: "other", role: "admin" } as const]) {
    assertStringIncludes(denialOf(signed({}), caller) ?? "", "signed for another token");
  }
});

Deno.test("a check of ssh_keys is confined to the paths of its token, and one of a user is not", () => {
  const isConfined = (fields: object) => {
    const checks = [{
      name: "a",
      type: "user",
      fields: { name: "a", ...fields },
      actionTimeoutMs: 1,
    }];
    const body = encodeBody({ type: "checks", checks });
    return confinedBody(body, ["/srv"]) !== body;
  };
  for (const field of ["ssh_keys", "locked", "password_hash", "repair"]) {
    assert(isConfined({ [field]: true }), field);
  }
  assert(!isConfined({}));
});

Deno.test("a revoked token may do nothing", () => {
  const caller: Caller = { token: "ops", role: "admin", revoked: AbortSignal.abort() };
  assertEquals(denialOf({ type: "members" }, caller), 'token "ops" was revoked, or has expired');
});

Deno.test("a check is confined to the paths of its token if only its condition reads a file", () => {
  const onlyIf = { type: "check", check: { type: "file_exists", fields: { path: "/etc/shadow" } } };
  const checks = [{ ...FILE, type: "user", fields: { name: "a" }, onlyIf }];
  const body = encodeBody({ type: "checks", checks });
  assertStringIncludes(denialOf(signed({ body })) ?? "", "not confined");
  assertEquals(denialOf(signed({ body: confinedBody(body, ["/"]) })), undefined);
});
