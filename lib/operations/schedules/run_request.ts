/**
 * The request of `schedule run` with flags. It is an entry in a separate map under the schedule's name.
 * @module
 */
import {
  boolean,
  count,
  type Decoded,
  decodeMessage,
  encodeMessage,
} from "../../base/msgpack_codec.ts";
import { TARGET } from "../../model/target.ts";
import { exactRow } from "../../model/schedule_codec.ts";

/** The collection of the requests. */
export const RUN_REQUESTS = "schedule_runs";

/** What an operator asks of one run. */
export type RunRequest = Decoded<typeof RUN_REQUEST>;
const RUN_REQUEST = exactRow({
  /** In Unix milliseconds by the operator's clock. */
  atMs: count(),
  /** The members that run the schedule, if it applies to them. */
  target: TARGET,
  endsBackOff: boolean,
  skipsRepairs: boolean,
});

/** Encodes a request. */
export function encodeRunRequest(request: RunRequest): Uint8Array {
  return encodeMessage(RUN_REQUEST, request);
}

/** Decodes a request. Raises `WireError`. */
export function decodeRunRequest(value: Uint8Array): RunRequest {
  return decodeMessage(value, { codec: RUN_REQUEST, what: "the request of a run" });
}
