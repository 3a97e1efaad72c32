/**
 * Signs with an Ed25519 key of ssh-agent (draft-miller-ssh-agent, "Private key operations").
 * @module
 */
import { Buffer } from "node:buffer";
import { concat } from "@std/bytes";
import { StreamError, UsageError, WireError } from "../../base/errors.ts";
import type { ByteStream } from "../../base/platform/runtime.ts";
import { fingerprint } from "./allowed_signers.ts";
import { verifySignature } from "./signing.ts";
import { SSH_ED25519, sshNumber, SshReader, sshString } from "./ssh_wire.ts";

const REQUEST_IDENTITIES = 11;
const SIGN_REQUEST = 13;
const SIGN_RESPONSE = 14;
/** OpenSSH's agent takes messages of up to 256 KiB, with the key in them. */
export const AGENT_DATA_MAX_BYTES: number = 255 * 1024;
/** A response with a signature of Ed25519 has 88 bytes. */
const RESPONSE_MAX_BYTES = 1024;
/** As in OpenSSH. */
const IDENTITIES_MAX_BYTES = 256 * 1024;

/** A connection to the agent. */
export type AgentConnection = Pick<ByteStream, "read" | "write">;

/** The agent has refused to sign, or has not answered. */
export class AgentError extends UsageError {}

/** Whether the agent lists this key. False if it does not answer. */
export async function isKeyInAgent(
  agent: AgentConnection,
  publicKey: Uint8Array,
): Promise<boolean> {
  try {
    await agent.write(sshString(Uint8Array.of(REQUEST_IDENTITIES)));
    return Buffer.from(await readResponse(agent, IDENTITIES_MAX_BYTES)).includes(
      Buffer.from(publicKey),
    );
  } catch (cause) {
    if (cause instanceof WireError || cause instanceof StreamError) return false;
    throw cause;
  }
}

/** The agent's signature over `data`, verified. Rejects with `UsageError`. */
export async function signWithAgent(
  agent: AgentConnection,
  publicKey: Uint8Array,
  data: Uint8Array,
): Promise<Uint8Array> {
  if (data.length > AGENT_DATA_MAX_BYTES) {
    throw new UsageError(
      `there are ${data.length} bytes to sign; maximum ${AGENT_DATA_MAX_BYTES} with ssh-agent: ` +
        "send less at once, or sign with a key file without a passphrase",
    );
  }
  const key = concat([sshString(SSH_ED25519), sshString(publicKey)]);
  const request = [Uint8Array.of(SIGN_REQUEST), sshString(key), sshString(data), sshNumber(0)];
  try {
    await agent.write(sshString(concat(request)));
    const signature = await readSignature(agent);
    if (signature && verifySignature(data, { publicKey, signature })) return signature;
  } catch (cause) {
    if (!(cause instanceof WireError || cause instanceof StreamError)) throw cause;
    throw new AgentError(`ssh-agent did not sign: ${cause.message}`, { cause });
  }
  throw new AgentError(
    `ssh-agent does not sign with the key ${fingerprint(publicKey)}: add it with ssh-add, or ` +
      "unlock the agent",
  );
}

/** Reads a response; undefined if the agent refuses. Rejects with `WireError` and `StreamError`. */
export async function readSignature(
  agent: Pick<AgentConnection, "read">,
): Promise<Uint8Array | undefined> {
  const response = new SshReader(await readResponse(agent, RESPONSE_MAX_BYTES));
  if (response.take(1)[0] !== SIGN_RESPONSE) return undefined;
  const signature = new SshReader(response.bytes());
  return signature.text() === SSH_ED25519 ? signature.bytes() : undefined;
}

async function readResponse(
  agent: Pick<AgentConnection, "read">,
  maxBytes: number,
): Promise<Uint8Array> {
  const length = new SshReader(await readExactly(agent, 4)).number();
  if (length > maxBytes) throw new WireError("too_large", `its response is ${length} bytes long`);
  return await readExactly(agent, length);
}

async function readExactly(
  agent: Pick<AgentConnection, "read">,
  length: number,
): Promise<Uint8Array> {
  const bytes = new Uint8Array(length);
  for (let filled = 0; filled < length;) {
    const count = await agent.read(bytes.subarray(filled));
    if (count === undefined) throw new WireError("truncated", "it closed the connection");
    filled += count;
  }
  return bytes;
}
