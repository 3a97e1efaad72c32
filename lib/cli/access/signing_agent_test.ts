import { assertEquals } from "@std/assert";
import { concat } from "@std/bytes";
import { generateSigningKey, parseSigningKey } from "../../operations/security/signing.ts";
import { SshReader, sshString } from "../../operations/security/ssh_wire.ts";
import { SigningAgent } from "./signing_agent.ts";

const SIGN_RESPONSE = 14;

Deno.test("signatures that are asked for at once do not mix on the agent's connection", async () => {
  const key = parseSigningKey(generateSigningKey(), { source: "test" });
  const unread: number[] = [];
  const connection = {
    async write(bytes: Uint8Array) {
      const request = new SshReader(bytes.subarray(5));
      request.bytes();
      const parts = [new TextEncoder().encode("ssh-ed25519"), await key.sign(request.bytes())];
      const signature = sshString(concat(parts.map((part) => sshString(part))));
      unread.push(...sshString(concat([Uint8Array.of(SIGN_RESPONSE), signature])));
    },
    read(buffer: Uint8Array) {
      const taken = unread.splice(0, buffer.length);
      buffer.set(taken);
      return Promise.resolve(taken.length || undefined);
    },
  };
  const agent = new SigningAgent([connection], () => {});
  const contents = [1, 2, 3].map((byte) => Uint8Array.of(byte));
  assertEquals(
    await Promise.all(contents.map((content) => agent.sign(key.publicKey, content))),
    await Promise.all(contents.map((content) => key.sign(content))),
  );
});
