/**
 * What `gcheck` on a laptop and its _relay_ on a member exchange. `ssh` runs a fixed script, which starts the relay
 * as `gcheck __ssh-relay`. A status line ends whatever the login shell has printed. After `ready`, the streams carry
 * a tunnel (`tunnel.ts`). Each channel begins with the laptop's `RelayRequest`, and the relay's `RelayAnswer`.
 *
 * A relay that does not know its arguments must exit with code 2, as a `gcheck` without a relay does.
 * @module
 */
import type { Address, ByteStream } from "../../base/platform/runtime.ts";
import { passBytes } from "../../base/platform/pass_bytes.ts";
import {
  type Codec,
  count,
  type Decoded,
  decodeMessage,
  encodeMessage,
  optional,
  record,
  text,
} from "../../base/msgpack_codec.ts";
import { StreamError } from "../../base/errors.ts";
import { encodeFrame, readFrame } from "../../daemon/api/frames.ts";
import { CHUNK_BYTES } from "./tunnel.ts";

/** Who authenticates to the daemon: the relay, as the account of the login, or the laptop with its token. */
export type RelayMode = "login" | "token";

/** Begins the status line. A `RelayStatus` and a detail follow, separated by spaces. */
export const STATUS_MARK = "gossipcheck-ssh-relay: ";

/** `failed`: the relay cannot use the daemon. `sudo`: sudo has not run the relay. */
export type RelayStatus = "ready" | "failed" | "missing" | "old" | "no-sudo" | "sudo";

/** The relay's exit code if the account may not read the daemon's token: `EX_NOPERM` of sysexits.h. */
export const NO_PERMISSION = 77;

/** Maximum size of a message, and of a status line. */
export const RELAY_MESSAGE_MAX_BYTES = 4_096;

/** The command for the login shell. It has no `'`, `!`, `\` or line break, which csh and fish would change. */
export function makeRemoteCommand(mode: RelayMode): string {
  const report = (status: RelayStatus) => `echo ${STATUS_MARK}${status}`;
  const relay = `"$gcheck" __ssh-relay ${mode} "$GOSSIPCHECK_SERVER"`;
  const script = [
    // It shows at once that the connection works.
    "echo;",
    "PATH=$PATH:/usr/local/bin:$HOME/.local/bin;",
    `gcheck=$(command -v gcheck) || exec ${report("missing")};`,
    `${relay};`,
    "case $? in",
    `2) ${report("old")} $("$gcheck" version) ;;`,
    `${NO_PERMISSION}) command -v sudo >/dev/null || exec ${report("no-sudo")};`,
    `LC_ALL=C sudo -n ${relay} || ${report("sudo")} ;;`,
    "esac",
  ];
  return `sh -c '${script.join(" ")}'`;
}

/** Where a channel leads. */
export type RelayRequest = Decoded<typeof RELAY_REQUEST>;
/** The first message of a channel. */
export const RELAY_REQUEST = record({
  /** An address as the member sees it; absent for its daemon. */
  address: optional(record<Address>({ host: text({ max: 255 }), port: count(65_535) })),
});

/** Whether the relay has connected a channel. */
export type RelayAnswer = Decoded<typeof RELAY_ANSWER>;
/** The answer to it. */
export const RELAY_ANSWER = record({
  /** Why it has not. */
  problem: optional(text({ max: RELAY_MESSAGE_MAX_BYTES })),
  /** The `UnreachableReason` of that problem. */
  reason: optional(text({ max: 64 })),
});

/** Sends a message on a channel. Rejects with `StreamError`. */
export function sendRelayMessage<T>(channel: ByteStream, codec: Codec<T>, value: T): Promise<void> {
  return channel.write(encodeFrame(encodeMessage(codec, value)));
}

/** Reads a message from a channel. Rejects with `StreamError` and `WireError`. */
export async function receiveRelayMessage<T>(channel: ByteStream, codec: Codec<T>): Promise<T> {
  const payload = await readFrame(channel, { maxBytes: RELAY_MESSAGE_MAX_BYTES });
  if (payload === undefined) throw new StreamError("the connection through ssh was closed");
  return decodeMessage(payload, { codec, what: "a message of the relay" });
}

/** Copies in both directions until one stream ends, and closes both. */
export async function joinStreams(first: ByteStream, second: ByteStream): Promise<void> {
  const copy = async (source: ByteStream, sink: ByteStream) => {
    // A sink that no longer reads may still have sent its last words, which the other direction delivers.
    if (await passBytes(source, sink, CHUNK_BYTES) === "source") sink.close();
  };
  await Promise.all([copy(first, second), copy(second, first)]);
  first.close();
  second.close();
}
