/** Time zones, from the database of the runtime. @module */

/** A zone of the IANA database, `Local`, or a fixed offset. */
export type Zone = string | Offset;

/** A zone at one moment. */
export interface Offset {
  /** East of UTC. */
  readonly seconds: number;
  /** Such as `CET`; empty if it has none. */
  readonly name: string;
}

/** The zone of a time that does not name one. */
export const UTC: Offset = { seconds: 0, name: "UTC" };

/** Several locales are tried, since each knows only the zone abbreviations of its own region. */
const LOCALES = ["en-US", "en-GB", "en-AU", "en-IN", "en-ZA", "en-NZ"];

/** The offset of a zone at a time. An unknown zone is UTC, as in Sprig. */
export function offsetAt(zone: Zone, timeMs: number): Offset {
  if (typeof zone !== "string") return zone;
  const timeZone = zone === "Local" ? undefined : zone;
  const nameIn = (locale: string, timeZoneName: "short" | "longOffset") =>
    new Intl.DateTimeFormat(locale, { timeZone, timeZoneName }).formatToParts(timeMs)
      .find(({ type }) => type === "timeZoneName")?.value ?? "";
  try {
    const [, sign, hours = 0, minutes = 0, rest = 0] =
      /([+-])(\d+):(\d+)(?::(\d+))?/.exec(nameIn("en-US", "longOffset")) ?? [];
    const seconds = Number(hours) * 3_600 + Number(minutes) * 60 + Number(rest);
    const name = LOCALES.values().map((locale) => nameIn(locale, "short"))
      .find((each) => /^[A-Z]+$/.test(each));
    return { seconds: sign === "-" ? -seconds : seconds, name: name ?? "" };
  } catch (error) {
    if (error instanceof RangeError) return UTC;
    throw error;
  }
}
