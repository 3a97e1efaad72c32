import { assertEquals, assertRejects } from "@std/assert";
import { UsageError } from "../../base/errors.ts";
import { generateSigningKey } from "../../operations/security/signing.ts";
import { readTrustedKeysFile } from "./trusted_keys_file.ts";

const KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAfoPmDxFqM5qbyBD/DxxZQP6+IQLjXy4+074Kpf+mgD";
const OPTIONS = [
  'from="10.0.0.1"',
  'command="/usr/bin/rrsync"',
  "restrict,pty",
  "no-X11-forwarding",
  "cert-authority",
  "@revoked",
];
const NAMES = ["alice@ops", "no-reply", "restricted", "a,b"];

const read = (text: string) =>
  readTrustedKeysFile("keys", () => Promise.resolve({ bytes: new TextEncoder().encode(text) }));

Deno.test("a key that authorized_keys restricts does not become a trusted key", async () => {
  for (const option of OPTIONS) {
    const message = `flag -trusted-keys: keys has the ssh option ${option} before a key`;
    await assertRejects(() => read(`${KEY}\n${option} ${KEY} backup`), UsageError, message);
  }
  for (const name of NAMES) assertEquals((await read(`${name} ${KEY}`))[0]?.name, name);
});

Deno.test("a private key in place of the trusted keys is named as such", async () => {
  await assertRejects(() => read(generateSigningKey()), UsageError, "keys is a private key");
});
