import { assertEquals, assertNotEquals } from "@std/assert";
import { Secrets } from "../../checks/secrets/secrets.ts";
import { fillChecks } from "../../checks/variables/node.ts";
import { HeldSecrets } from "./held_secrets.ts";

/** The fingerprint of a file with a password, on a node that starts with these stored files. */
async function fingerprint(stored: Map<string, string>, password: string): Promise<unknown> {
  const held = new HeldSecrets(
    {
      readAll: () => new Map(stored),
      write: (name, text) => Promise.resolve(void stored.set(name, text)),
      remove: (name) => Promise.resolve(void stored.delete(name)),
    },
    { write() {} },
  );
  const files = new Map([["db", password]]);
  const secrets = new Secrets(() =>
    Promise.resolve({ directories: [], files, digest: (text) => held.digest(text) })
  );
  const fields = { path: "/etc/shop.conf", content: "{{secrets.db}}" };
  const [check] = fillChecks([{
    name: "conf",
    type: "file_exists",
    fields,
    templates: ["content"],
  }], {});
  const { fingerprint } = await secrets.reveal(check);
  await held.settled;
  assertEquals(held.all(), []);
  return fingerprint;
}

Deno.test("only the node that has the key can tell from a fingerprint that a secret is the same", async () => {
  const stored = new Map();
  const first = await fingerprint(stored, "hunter2");
  assertEquals(await fingerprint(stored, "hunter2"), first);
  assertNotEquals(await fingerprint(stored, "hunter3"), first);
  assertNotEquals(await fingerprint(new Map(), "hunter2"), first);
});
