/**
 * The requests about silences and receivers: their types, codecs and answers. Silences are written as
 * entries; see `entries.ts`.
 * @module
 */
import { NAME } from "../cluster/replication/entry.ts";
import { list, oneOf, optional, record, text, type Variants } from "../base/msgpack_codec.ts";
import type { ReceiverTest } from "../notify/notifier.ts";
import { SILENCE_FIELDS } from "../notify/silences.ts";
import { RECEIVER_KINDS, type SilenceInfo } from "../status/silence_model.ts";

/** Requests about silences and receivers. */
export type AlertRequest =
  /** Lists the silences in effect. Replies: `silence`…, `settled`. */
  | { readonly type: "silences" }
  /** Sends a test to the daemon's receivers, or to the one with a name. Replies: `notify_tested`. */
  | { readonly type: "notify_test"; readonly name?: string };

/** The replies to `AlertRequest`. */
export type AlertReply =
  /** One silence; the one that ends first comes first. */
  | { readonly type: "silence"; readonly silence: SilenceInfo }
  /** Empty if the daemon has no such receiver. */
  | { readonly type: "notify_tested"; readonly tests: readonly ReceiverTest[] };

/** What the answers need of a node. */
export interface AlertService {
  readonly silences: { list(): SilenceInfo[] };
  /** Sends a test to each receiver, or to the one with a name. */
  test(name?: string): Promise<ReceiverTest[]>;
}

/** The codecs of `AlertRequest`. */
export const ALERT_REQUESTS: Variants<AlertRequest, "type"> = {
  silences: {},
  notify_test: { name: optional(NAME) },
};

/** The codecs of `AlertReply`. */
export const ALERT_REPLIES: Variants<AlertReply, "type"> = {
  silence: { silence: record<SilenceInfo>({ id: NAME, ...SILENCE_FIELDS }) },
  notify_tested: {
    tests: list(record<ReceiverTest>({
      name: NAME,
      kind: oneOf([...RECEIVER_KINDS, "heartbeat"]),
      error: optional(text({ max: 1024 })),
    })),
  },
};

/** Answers a request. */
export async function alertReplies(
  request: AlertRequest,
  service: AlertService | undefined,
): Promise<(AlertReply | { readonly type: "settled" })[]> {
  if (request.type === "notify_test") {
    return [{ type: "notify_tested", tests: await service?.test(request.name) ?? [] }];
  }
  const silences = service?.silences.list() ?? [];
  return [...silences.map((silence) => ({ type: "silence" as const, silence })), {
    type: "settled",
  }];
}
