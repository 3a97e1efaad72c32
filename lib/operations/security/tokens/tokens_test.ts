import { assert, assertEquals, assertRejects } from "@std/assert";
import { Counter } from "../../../../tests/support/fakes/api_server.ts";
import { beginAuthentication } from "../../../daemon/api/credentials.ts";
import { proofOf } from "../../../daemon/api/proof.ts";
import { UsageError } from "../../../base/errors.ts";
import { ReplicatedMap } from "../../../gossip/replication/replicated_map.ts";
import type { Records } from "../../../base/platform/records.ts";
import { OWNER } from "./caller.ts";
import { formatNamedToken, newNamedToken, tokenProof, verifierOf } from "./named_token.ts";
import { encodeStoredToken } from "./token_entry.ts";
import { CATCH_UP_MS, Tokens } from "./tokens.ts";

const random = new Counter();
const OWN = random.bytes(32);

/** The tokens of a daemon that starts on a disk, which outlives it. */
function start(disk = new Map<string, Uint8Array>(), refusal?: string) {
  const records: Records = {
    list: () => [...disk],
    put: (key, value) => Promise.resolve(void disk.set(key, value!)),
    deleteRange: () => Promise.resolve(undefined),
  };
  const host = { self: "a", records, log: { write() {} }, distrust: () => undefined, spread() {} };
  const node = { nowMs: 0, isAlone: false, synced: false, map: undefined! as ReplicatedMap };
  const due: (() => void)[] = [];
  const tokens = new Tokens({
    own: OWN,
    replication: {
      map: (rules) => {
        node.map = new ReplicatedMap(rules, host);
        return node.map;
      },
      get synced() {
        return node.synced;
      },
    },
    isAlone: () => node.isAlone,
    refusal,
    judge: () => ({}),
    onChange() {},
    clock: { nowMs: () => node.nowMs, wallMs: () => node.nowMs },
    timers: {
      after: (_, callback) => {
        due.push(callback);
        return () => {};
      },
    },
  });
  const create = async (name: string, expiresAtMs?: number) => {
    const token = newNamedToken(name, random);
    const grant = { role: "view", createdAtMs: 0, author: "root", expiresAtMs } as const;
    await node.map.write(name, encodeStoredToken({ ...grant, ...verifierOf(token) }));
    return { token, text: formatNamedToken(token) };
  };
  return { tokens, node, disk, create, due };
}

Deno.test("a token that expires ends its connections, with or without a further request", async () => {
  const { tokens, node, create, due } = start();
  const [asked, idle] = [await create("asked", 100), await create("idle", 100)];
  const callers = [asked, idle].map(({ text }) => tokens.callerOf(text)!);
  const ended = () => callers.map(({ revoked }) => revoked!.aborted);
  node.nowMs = 100;
  assertEquals([tokens.callerOf(asked.text), ended()], [undefined, [true, false]]);
  due.splice(0).forEach((callback) => callback());
  assertEquals([ended(), due], [[true, true], []]);
});

Deno.test("a token is found by its text, until it is replaced or revoked", async () => {
  const { tokens, node, create } = start();
  const first = await create("ci_1");
  const caller = tokens.callerOf(first.text);
  assertEquals([caller?.token, caller?.role, caller?.revoked?.aborted], ["ci_1", "view", false]);
  assertEquals(tokens.callerOf(OWN.toHex()), OWNER);
  for (const text of ["", "0".repeat(64), "g".repeat(64), `gct_ci_1_${OWN.toHex()}`]) {
    assertEquals(tokens.callerOf(text), undefined);
  }
  const second = await create("ci_1");
  assertEquals([caller?.revoked?.aborted, tokens.callerOf(first.text)], [true, undefined]);
  assert(tokens.callerOf(second.text));
  await node.map.write("ci_1", undefined);
  assertEquals([tokens.callerOf(second.text), tokens.list()], [undefined, []]);
});

Deno.test("after a start, stored tokens wait for a member, unless none is known or answers", async () => {
  const { disk, create } = start();
  const { text } = await create("ci");
  for (const change of [{ synced: true }, { isAlone: true }, { nowMs: CATCH_UP_MS }]) {
    const { tokens, node } = start(disk);
    node.nowMs = CATCH_UP_MS - 1;
    assertEquals([tokens.callerOf(text), tokens.callerOf(OWN.toHex())], [undefined, OWNER]);
    Object.assign(node, change);
    assertEquals(tokens.callerOf(text)?.token, "ci");
  }
});

Deno.test("a node that strangers can reach accepts no token, also no stored one", async () => {
  const { disk, create } = start();
  const { text } = await create("ci");
  const open = start(disk, "no key");
  open.node.synced = true;
  assertEquals(open.tokens.callerOf(text), undefined);
  await assertRejects(() => open.create("other"), UsageError, "no key");
});

Deno.test("neither what a node stores nor an earlier proof passes the handshake", async () => {
  const { tokens, create } = start();
  const { token } = await create("ci");
  const { storedKey, serverKey } = verifierOf(token);
  const connect = () => {
    const nonces = { clientNonce: OWN, daemonNonce: random.bytes(32) };
    const authentication = beginAuthentication(
      { node: "a", name: "ci", ...nonces },
      { token: OWN, tokens },
    );
    assert(typeof authentication !== "string");
    return {
      authentication,
      challenge: proofOf({ prover: "gcheck", token: serverKey, ...nonces }),
    };
  };
  const { authentication, challenge } = connect();
  assertEquals(authentication.verify(tokenProof(token, challenge))?.caller.token, "ci");
  const wrong = [storedKey, serverKey].map((secret) => tokenProof({ ...token, secret }, challenge));
  for (const proof of [...wrong, challenge, tokenProof(token, connect().challenge), undefined]) {
    assertEquals(authentication.verify(proof), undefined);
  }
});
