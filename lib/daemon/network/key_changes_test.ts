import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { checkBatch, testId } from "../../../tests/support/samples/batches.ts";
import { fingerprintOf } from "../../model/encryption_key.ts";
import { HostError } from "../../base/errors.ts";
import type { Batch } from "../../model/batch.ts";
import { encodeBody } from "../../model/body.ts";
import type { KeyListing, KeyOperation } from "../../model/key_operation.ts";
import { KEYRING_MAX_KEYS } from "../../base/limits.ts";
import { Keyring, parseKeyringFile } from "../../gossip/wire/keyring.ts";
import { KeyChanges, type KeyChangesOptions } from "./key_changes.ts";

const [OLD, NEW, OTHER] = [16, 24, 32].map((size) => new Uint8Array(size).fill(size)) as [
  Uint8Array,
  Uint8Array,
  Uint8Array,
];

/** A node with the old key alone, whose file and log are written down. */
function bench(options: Partial<KeyChangesOptions> = {}) {
  const keyring = new Keyring({ keys: [OLD] });
  const files: Record<string, string> = {};
  const logged: string[] = [];
  const changes = new KeyChanges({
    keyring,
    file: "ring",
    writeFile: (path, text) => {
      files[path] = text;
      return Promise.resolve();
    },
    log: { write: (...line) => void logged.push(JSON.stringify(line)) },
    ...options,
  });
  let issued = 0;
  /** Runs it as the newest operation of all, or as the one with the id that is given. */
  const run = async (operation: KeyOperation, id = testId(++issued)) => {
    const report = await changes.run(operation, id);
    assert(report.type === "keys" && report.listing === undefined);
    const { outcome } = report;
    return outcome.status === "pass" ? "pass" : `${outcome.status}: ${outcome.reason}`;
  };
  const listing = async (): Promise<KeyListing | undefined> => {
    const report = await changes.run({ type: "list" }, testId(0));
    assert(report.type === "keys");
    return report.listing;
  };
  return { keyring, files, logged, changes, run, listing };
}

const install = (key: Uint8Array): KeyOperation => ({ type: "install", key });
const use = (key: Uint8Array): KeyOperation => ({ type: "use", fingerprint: fingerprintOf(key) });
const remove = (key: Uint8Array): KeyOperation => ({
  type: "remove",
  fingerprint: fingerprintOf(key),
});

Deno.test("the newest operation of a thousand keys is remembered, the oldest is forgotten", async () => {
  for (const [count, expected] of [[1_000, "fail: a newer operation"], [1_001, "pass"]] as const) {
    const { run } = bench();
    const removeNumber = (number: number): KeyOperation => ({
      type: "remove",
      fingerprint: number.toString(16).padStart(16, "0"),
    });
    for (let number = 0; number < count; number++) {
      await run(removeNumber(number), testId(10 + number));
    }
    assertStringIncludes(await run(removeNumber(0), testId(1)), expected);
  }
});

Deno.test("a key is rotated in, and the file has each step before the keyring", async () => {
  const { keyring, files, run, listing, changes } = bench({
    writeFile: (path, text) => {
      written.push(parseKeyringFile(text));
      before.push(keyring.keys());
      files[path] = text;
      return Promise.resolve();
    },
  });
  const written: Uint8Array[][] = [];
  const before: (readonly Uint8Array[])[] = [];
  const steps = await Promise.all(
    [install(NEW), use(NEW), remove(OLD)].map((step) => run(step)),
  );
  assertEquals(steps, ["pass", "pass", "pass"]);
  assertEquals(written, [[OLD, NEW], [NEW, OLD], [NEW]]);
  assertEquals(before, [[OLD], [OLD, NEW], [NEW, OLD]]);
  assertEquals(keyring.keys(), [NEW]);
  assertEquals(await listing(), { primary: fingerprintOf(NEW), held: [fingerprintOf(NEW)] });
  assertEquals(changes.refusal(), undefined);
});

Deno.test("what is done already is a success, and touches no file", async () => {
  const { files, run } = bench();
  for (const step of [install(OLD), use(OLD), remove(NEW)]) assertEquals(await run(step), "pass");
  assertEquals(files, {});
});

Deno.test("what would cut this node off is refused", async () => {
  const { keyring, files, run } = bench();
  assertStringIncludes(await run(use(NEW)), "fail: key ");
  assertStringIncludes(await run(remove(OLD)), "fail: this node encrypts with key");
  for (let index = 1; index < KEYRING_MAX_KEYS; index++) {
    assertEquals(await run(install(new Uint8Array(16).fill(100 + index))), "pass");
  }
  assertStringIncludes(await run(install(NEW)), "fail: the keyring has 16 keys");
  assertEquals(keyring.keys().length, KEYRING_MAX_KEYS);
  assertEquals(parseKeyringFile(files["ring"] ?? ""), [...keyring.keys()]);
});

Deno.test("an operation that comes after a newer one on the same key changes nothing", async () => {
  const { keyring, run } = bench();
  assertEquals(await run(install(NEW), testId(2)), "pass");
  assertEquals(await run(use(NEW), testId(3)), "pass");
  assertEquals(await run(remove(OLD), testId(5)), "pass");
  assertStringIncludes(await run(install(OLD), testId(4)), "fail: a newer operation");
  assertEquals(await run(install(OTHER), testId(1)), "pass", "another key's operations are others");
  assertStringIncludes(await run(use(OTHER), testId(1)), "fail: a newer operation");
  assertEquals(keyring.keys(), [NEW, OTHER]);
  assertEquals(await run(install(OLD), testId(6)), "pass");
  assertEquals(await run(use(OLD), testId(7)), "pass");
  assertEquals(keyring.primary(), OLD);
});

Deno.test("a node that restarted learns from the batches that it remembers which is the newest", async () => {
  const { keyring, changes, run } = bench();
  const bodyOf = (operation: KeyOperation) => encodeBody({ type: "keys", operation });
  const batch = (number: number, body: Uint8Array): Batch =>
    checkBatch({ id: testId(number), body });
  changes.remember([
    batch(3, bodyOf(remove(NEW))),
    batch(2, bodyOf(install(NEW))),
    checkBatch({ id: testId(4) }),
    batch(6, new Uint8Array([0x90])),
    batch(5, bodyOf(install(NEW)).slice(0, 30)),
  ]);
  assertStringIncludes(await run(install(NEW), testId(2)), "fail: a newer operation");
  assertEquals(keyring.keys(), [OLD]);
});

Deno.test("a key that cannot be kept is not taken", async () => {
  const full = bench({
    writeFile: () => {
      throw new HostError("ring cannot be written: the disk is full");
    },
  });
  assertEquals(await full.run(install(NEW)), "error: ring cannot be written: the disk is full");
  assertEquals(full.keyring.keys(), [OLD]);
  const flag = bench({ file: undefined });
  assertStringIncludes(await flag.run(install(NEW)), "needs a -keyring-file");
  assertEquals(flag.keyring.keys(), [OLD]);
  assertEquals((await flag.listing())?.primary, fingerprintOf(OLD));
});

Deno.test("without encryption there is nothing to change", async () => {
  const { changes, run, listing } = bench({ keyring: undefined });
  assertStringIncludes(changes.refusal() ?? "", "-keyring-file");
  assertStringIncludes(await run(install(NEW)), "does not encrypt");
  assertEquals(await listing(), undefined);
});

Deno.test("while plaintext is accepted, nobody changes the keys", async () => {
  const { run, listing, files } = bench({ acceptPlaintext: true });
  for (const step of [install(NEW), use(OLD), remove(NEW)]) {
    assertStringIncludes(await run(step), "fail: this node accepts plaintext");
  }
  assertEquals([(await listing())?.held, files], [[fingerprintOf(OLD)], {}]);
});

Deno.test("a listing names every key that the node decrypts with, the primary one first", async () => {
  const { run, listing } = bench();
  for (const step of [install(NEW), install(OTHER), use(OTHER)]) await run(step);
  assertEquals(await listing(), {
    primary: fingerprintOf(OTHER),
    held: [OTHER, OLD, NEW].map(fingerprintOf),
  });
});

Deno.test("no key is ever said, only fingerprints", async () => {
  const { logged, run, listing } = bench();
  const said = [
    await run(install(NEW)),
    await run(use(OTHER)),
    await run(use(NEW)),
    await run(remove(NEW)),
  ];
  const all = JSON.stringify([said, logged, await listing()]);
  assertStringIncludes(all, fingerprintOf(NEW));
  for (const key of [OLD, NEW, OTHER]) {
    for (const secret of [key.toBase64(), key.toHex(), [...key].join(",")]) {
      assert(!all.includes(secret), secret);
    }
  }
});

Deno.test("an operation whose batch has expired holds back no other one, however high its id", async () => {
  const { changes, run } = bench();
  assertEquals(changes.latest, undefined);
  for (const step of [install(NEW), use(NEW), use(OLD), remove(NEW)]) {
    await run(step, testId(1_000));
  }
  assertEquals(changes.latest, testId(1_000));
  for (const step of [install(NEW), use(OLD)]) {
    assertStringIncludes(await run(step, testId(1)), "fail: a newer operation");
  }
  changes.expired(testId(999));
  assertStringIncludes(await run(install(NEW), testId(2)), "fail: a newer operation");
  changes.expired(testId(1_000));
  assertEquals(await Promise.all([install(NEW), use(NEW)].map((step) => run(step, testId(3)))), [
    "pass",
    "pass",
  ]);
  assertEquals(changes.latest, testId(1_000), "a new one must be the newest on every node");
});
