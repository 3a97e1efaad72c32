/**
 * `-sign`: encodes and signs the content of a batch in the client, so that the daemon never has the
 * private key.
 * @module
 */
import { readBody } from "../model/body.ts";
import type { RequestSource } from "../daemon/api/client.ts";
import { issueContent, type Order } from "../model/order.ts";
import type { Precedence } from "../model/precedence.ts";
import type { Request } from "../daemon/api/protocol.ts";
import { inFlag } from "../base/flag_errors.ts";
import type { Clock, Random } from "../base/platform/runtime.ts";
import type { KeySources, OperatorKey } from "./access/signing_key.ts";

/** The signing key, and the sources of the batch's id and time of issue. */
export interface Signer {
  readonly key: OperatorKey;
  readonly clock: Pick<Clock, "wallMs">;
  readonly random: Random;
  /** The batch's position in the order of changes. The daemon provides it for a batch that changes hosts. */
  readonly precedence?: Precedence;
}

/** An order that is not signed yet. */
export type UnsignedOrder = Order & { readonly type: "unsigned" };

/** The fields of the request that sends a batch, before it is signed. */
export type UnsignedBatch = Omit<Request & { type: "check" }, "type" | "order"> & {
  readonly order: UnsignedOrder;
};

/**
 * Signs an order for the origin `node`. The signature is valid for this batch only. `held`: whether
 * members wait for the origin before they start (stages, or a random sample).
 */
export async function signOrder(
  order: UnsignedOrder,
  options: Signer & { readonly node: string; readonly held: boolean },
): Promise<Order> {
  const { key, clock, random, node, held, precedence } = options;
  const content = issueContent(order, { clock, random, originName: node, held, precedence });
  return { type: "signed", content, signature: await key.sign(content) };
}

/**
 * Builds the request to send a batch. If there is a signer, the request is signed when the name of
 * the daemon is known, because the signature covers it.
 */
export function batchRequest(
  request: UnsignedBatch,
  signer: Signer | undefined,
): RequestSource {
  if (signer === undefined) return { type: "check", ...request };
  const { order } = request;
  const held = request.limit !== undefined || request.rollout !== undefined;
  // The daemon cannot add the name of the token, or its confinement, to signed content.
  return async ({ node, grant }) => {
    const { token, confinedTo } = await grant ?? {};
    const body = confinedTo && mayNeedConfinement(order.body)
      ? (await import("../operations/security/tokens/confinement.ts")).confinedBody(
        order.body,
        confinedTo,
      )
      : order.body;
    const sender = token === undefined ? order.sender : { ...order.sender, token };
    const signed = await signOrder({ ...order, body, sender }, { ...signer, node, held });
    return { ...request, type: "check", order: signed };
  };
}

/**
 * Whether the batch may need confinement. It is false for `run`: a confined token may not send commands
 * anyway, and `run` starts faster if it does not load the check types.
 */
function mayNeedConfinement(bytes: Uint8Array): boolean {
  const body = readBody(bytes);
  return "checks" in body && body.checks.some(({ type }) => type !== "command");
}

/** Reads the signing key of `-sign`; undefined without the flag. Raises `UsageError`. */
export async function signerOf(
  context: KeySources & {
    readonly settings: { readonly signKeyFile?: string };
    readonly clock: Pick<Clock, "wallMs">;
    readonly random: Random;
  },
): Promise<Signer | undefined> {
  const { settings: { signKeyFile }, clock, random } = context;
  if (signKeyFile === undefined) return undefined;
  const { readOperatorKey } = await import("./access/signing_key.ts");
  return { key: await inFlag("-sign", () => readOperatorKey(signKeyFile, context)), clock, random };
}
