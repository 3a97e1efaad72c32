/**
 * Estimates how long a call has waited in the socket of a stalled node, without synchronized clocks.
 *
 * A call carries the time of its sender's monotonic clock. Calls that arrive while this node runs normally
 * give the offset between the two clocks. After a stall, a call with a larger offset has waited for the
 * difference. In case of doubt the estimate is too low, so that the call is served.
 * @module
 */
import { BoundedMap } from "../../base/bounded_map.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import type { Session } from "./header.ts";

const CALLERS_MAX = 256;
/** The rates of two clocks differ by at most this: NTP slews each by up to 500 ppm. */
const DRIFT = 0.001;
/**
 * An offset is measured again this long after its first use. The caller's clock may have stood still, and a
 * node that keeps stalling would otherwise never answer it again.
 */
const USED_MAX_MS = 10_000;

interface ClockOffset {
  readonly offsetMs: number;
  readonly measuredMs: number;
  firstUsedMs?: number;
}

/** The clock offsets of the recent callers of one node. */
export class CallDelays {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #offsets = new BoundedMap<Session, ClockOffset>({ max: CALLERS_MAX });

  constructor(clock: Pick<Clock, "nowMs">) {
    this.#clock = clock;
  }

  /** The delay of a call that has just been read. It is at most `stalledMs`, this node's recent stall. */
  estimateMs(caller: Session, sentMs: number, stalledMs: number): number {
    const nowMs = this.#clock.nowMs();
    const offsetMs = nowMs - sentMs;
    const known = this.#offsets.get(caller);
    if (known !== undefined && stalledMs > 0) {
      const delayMs = offsetMs - known.offsetMs - DRIFT * (nowMs - known.measuredMs);
      known.firstUsedMs ??= nowMs;
      if (delayMs > 0 && nowMs - known.firstUsedMs < USED_MAX_MS) {
        return Math.min(delayMs, stalledMs);
      }
    }
    this.#offsets.set(caller, { offsetMs, measuredMs: nowMs });
    return 0;
  }
}
