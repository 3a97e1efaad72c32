/**
 * Answers the calls for the graphs of a member from the copy of its last hour, as the member itself would.
 * @module
 */
import type { CopiedCheck, LastHour } from "../last_hour/last_hour.ts";
import {
  computeFailureMargin,
  type FailureMargin,
  type MeasuringCheck,
  type MemberMarks,
  type MemberValue,
  type ValuesRequest,
} from "./calls.ts";
import { listSegments } from "./samples.ts";
import { encodeValueName, type GraphedCheck } from "./value_index.ts";

/** A copy from some time on. Ages count from the time of the copy. */
export class CopiedAnswers {
  readonly #hour: LastHour;
  readonly #fromMs: number;

  constructor(hour: LastHour, fromMs: number) {
    this.#hour = hour;
    this.#fromMs = fromMs;
  }

  /** The Unix time of the copy. */
  get atMs(): number {
    return this.#hour.atMs;
  }

  /** As `MEASURING`. */
  listMeasuring(): MeasuringCheck[] {
    return this.#hour.checks.map(({ schedule, check, values }) => (
      { schedule, check, values: values.length }
    ));
  }

  /** As `MARGIN`. */
  readMargin(check: GraphedCheck): FailureMargin {
    const { severity = 0, values = [] } = this.#find(check) ?? {};
    const latest = values.map(({ thresholds, isCurrent, samples }) => (
      { thresholds, latest: isCurrent ? samples.at(-1)!.value : undefined }
    ));
    return { ...computeFailureMargin(latest), severity, isFull: false };
  }

  /** As `VALUES`. */
  readValues(request: ValuesRequest): MemberValue[] {
    const sampled = new Set(request.sampled.map(encodeValueName));
    return (this.#find(request)?.values ?? []).map(({ samples, gauge: _gauge, ...value }) => ({
      ...value,
      segments: sampled.has(encodeValueName(value))
        ? listSegments(samples.filter(({ atMs }) => atMs >= this.#fromMs), this.atMs)
        : [],
    }));
  }

  /** As `MARKS`. */
  readMarks(check: GraphedCheck): MemberMarks {
    const marks = [...this.#find(check)?.failures ?? [], ...this.#hour.marks]
      .filter(({ toMs }) => toMs >= this.#fromMs)
      .map(({ fromMs, toMs, ...mark }) => (
        {
          ...mark,
          fromAgeMs: this.atMs - Math.max(this.#fromMs, fromMs),
          toAgeMs: this.atMs - toMs,
        }
      ));
    const findAge = (timeMs: number) => Math.max(0, this.atMs - Math.max(this.#fromMs, timeMs));
    const crashes = this.#hour.events.flatMap((event) => {
      if (event.type !== "crash" || event.lastAtMs < this.#fromMs) return [];
      const ages = { fromAgeMs: findAge(event.atMs), toAgeMs: findAge(event.lastAtMs) };
      return { schedule: event.schedule, check: event.check, count: event.count, ...ages };
    });
    return { isStored: true, marks, crashes };
  }

  #find({ schedule, check }: GraphedCheck): CopiedCheck | undefined {
    const found = this.#hour.checks.find((it) => it.schedule === schedule && it.check === check);
    const values = found?.values.filter(({ samples }) => samples.at(-1)!.atMs >= this.#fromMs);
    return found && { ...found, values: values! };
  }
}
