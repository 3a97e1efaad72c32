/**
 * Layout 1 (release 07511d8) to 2: a batch stores its content as the bytes that are signed, and bodies and
 * reports begin with their kind.
 *
 * The signature is preserved, since it identifies the signer in results. It is not valid for the new bytes,
 * so a node with trusted keys refuses to start such a batch.
 * @module
 */
import { WireError } from "../../../base/errors.ts";
import type { ValueType } from "../../../base/msgpack_codec.ts";
import type { Store } from "../../../base/platform/runtime.ts";
import { arrayOf, pack, rewrite, unpack } from "./rows.ts";

const BODY_MAX_BYTES = 2 * 1024 * 1024;

/** Migrates layout 1 to 2. */
export function toLayout2(store: Store): void {
  store.run("DROP TABLE IF EXISTS synced");
  for (const table of ["outcome", "collected"]) {
    store.run(`ALTER TABLE ${table} RENAME COLUMN body TO report`);
    rewrite(store, table, "report", (bytes) => orUnreadable(() => reportOf(unpack(bytes))));
  }
  for (const table of ["run", "outcome", "collection"]) rewrite(store, table, "header", headerOf);
  rewrite(store, "batch", "bytes", batchOf);
  rewrite(store, "run", "body", bodyOf);
  rewrite(store, "ended_check", "result", (bytes) => pack(resultOf(unpack(bytes)[0])));
}

/** Bodies and reports were stored as other nodes sent them: a bad one must not stop the start. */
function orUnreadable(convert: () => Uint8Array): Uint8Array {
  try {
    return convert();
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return pack([]);
  }
}

function batchOf(bytes: Uint8Array): Uint8Array {
  const [id, origin, issuedAtMs, expiresAtMs, tags, nodes, held, body, signature] = unpack(bytes);
  const [name, ...address] = arrayOf(origin);
  const target = targetOf(tags, nodes);
  const content = [id, name, issuedAtMs, expiresAtMs, target, held, bodyOf(body)];
  return pack([pack(["gossipcheck batch 2", ...content]), address, signature]);
}

/** In layout 1 a header is a batch without body and signature. */
function headerOf(bytes: Uint8Array): Uint8Array {
  const [, origin, , , tags, nodes, held] = unpack(bytes);
  const [name = null, ...address] = arrayOf(origin);
  return pack([[name, address], targetOf(tags, nodes), held]);
}

function targetOf(tags: unknown, nodes: unknown): ValueType {
  const lists = Object.entries({ tags: arrayOf(tags), nodes: arrayOf(nodes) });
  return Object.fromEntries(lists.filter(([, list]) => list.length > 0));
}

function bodyOf(bytes: unknown): Uint8Array {
  const body = orUnreadable(() => {
    const values = unpack(bytes);
    if (values[0] !== "gossipcheck-keys") return pack(["checks", values]);
    return pack(["keys", values.slice(2)]);
  });
  return body.length > BODY_MAX_BYTES ? pack([]) : body;
}

/** In layout 1 the report of a key operation is made of checks with special names. */
function reportOf(values: readonly ValueType[]): Uint8Array {
  const results = values.map(resultOf);
  const [[first, outcome] = []] = results;
  if (results.length === 1 && first === "(keys)") return pack(["keys", outcome]);
  if (results.length === 1 && first === "(batch)") return pack(["batch", outcome]);
  const names = results.map(([name]) => name).join();
  if (!/^encrypts with [0-9a-f]{16}(,holds [0-9a-f]{16})+$/.test(names)) {
    return pack(["checks", results]);
  }
  const [primary, ...held] = names.match(/[0-9a-f]{16}/g)!;
  return pack(["keys", outcome, [primary, held]]);
}

function resultOf(value: unknown): ValueType[] {
  const [check = null, status = null, reason = null, durationMs = 0, action] = arrayOf(value);
  const outcome = status === "pass" ? [status] : [status, reason];
  if (action === undefined || action === null) return [check, outcome, durationMs];
  const [end = null, detail = null, ...rest] = arrayOf(action);
  return [check, outcome, durationMs, [[end, detail], ...rest]];
}
