/**
 * Performance data of Nagios plugins: `'label'=value[unit];[warning];[critical];[minimum];[maximum]`,
 * separated by spaces, as in the Monitoring Plugins Development Guidelines, section 2.6.
 * @module
 */
import { truncateUtf8 } from "../base/utf8.ts";

/** One value that a plugin measured. */
export interface PerformanceValue {
  readonly label: string;
  /** Absent if the plugin could not determine it. */
  readonly value?: number;
  /** `s`, `ms`, `us`, `%`, `B`, `KB`, `MB`, `TB`, `c` for a counter, or another one. */
  readonly unit?: string;
  /** The range outside of which it is a warning, as the plugin prints it. */
  readonly warning?: string;
  /** The range outside of which it is critical. */
  readonly critical?: string;
  readonly minimum?: number;
  readonly maximum?: number;
}

/** A label, in single quotes if it has spaces, and what follows its equals sign. */
const ITEM = /(?:'((?:[^']|'')*)'|([^\s'=]+))=(\S+)/g;
const VALUE = /^([+-]?(?:\d+(?:[.,]\d*)?|[.,]\d+)(?:[eE][+-]?\d+)?)([^\d.,]*)$/;

/** Parses performance data; an item that is not in the format is left out. */
export function parsePerformance(text: string): readonly PerformanceValue[] {
  return Array.from(text.matchAll(ITEM)).flatMap(([, quoted, plain, data = ""]) => {
    const [measured = "", warning, critical, minimum, maximum] = data.split(";");
    const [, number, unit] = VALUE.exec(measured) ?? [];
    if (number === undefined && !isUndetermined(measured)) return [];
    return [{
      label: quoted?.replaceAll("''", "'") ?? plain ?? "",
      ...(number !== undefined && { value: numberOf(number) }),
      ...(unit && { unit }),
      ...(warning && { warning }),
      ...(critical && { critical }),
      ...boundOf("minimum", minimum),
      ...boundOf("maximum", maximum),
    }];
  });
}

/** Whether a value is `U`, alone or with a known unit, as in `time=Us`. A word such as `UP` is no value. */
function isUndetermined(measured: string): boolean {
  const unit = measured.slice(1);
  return measured.startsWith("U") &&
    (unit === "" || unit === COUNTER_UNIT || GRAPH_UNITS.has(unit));
}

/** Whether a text has measured values, and no other words. */
export function isPerformanceData(text: string): boolean {
  return parsePerformance(text).length > 0 && text.replace(ITEM, "").trim() === "";
}

/** The base unit of each unit of performance data, and the factor that converts to it. */
const BASE_UNITS: ReadonlyMap<string, readonly [string, number]> = new Map<
  string,
  readonly [string, number]
>([
  ["d", ["seconds", 86_400]],
  ["s", ["seconds", 1]],
  ["ms", ["seconds", 1e-3]],
  ["us", ["seconds", 1e-6]],
  ["%", ["ratio", 1e-2]],
  ["B", ["bytes", 1]],
  ...["K", "M", "G", "T"].flatMap((prefix, index) => [
    [`${prefix}B`, ["bytes", 1_000 ** (index + 1)]] as const,
    [`${prefix}iB`, ["bytes", 1_024 ** (index + 1)]] as const,
  ]),
]);

/** Further units that graphs convert. The metrics do not, because scripts know their values as they are. */
const GRAPH_UNITS: typeof BASE_UNITS = new Map<string, readonly [string, number]>([
  ...BASE_UNITS,
  ["h", ["seconds", 3_600]],
  ["min", ["seconds", 60]],
  ["\u00b5s", ["seconds", 1e-6]],
  ["\u03bcs", ["seconds", 1e-6]],
  ["ns", ["seconds", 1e-9]],
  ["kB", ["bytes", 1e3]],
  ["kiB", ["bytes", 1_024]],
  ["PB", ["bytes", 1e15]],
  ["PiB", ["bytes", 1_024 ** 5]],
]);

/** The unit of a total that only rises, such as the bytes that an interface has sent. */
export const COUNTER_UNIT = "c";

/** The known values of performance data, in `seconds`, `bytes` or as a `ratio`; other units stay. */
export function measurementsOf(text: string): { name: string; unit: string; value: number }[] {
  return parsePerformance(text).flatMap(({ label: name, value, unit = "" }) => {
    if (value === undefined || !Number.isFinite(value)) return [];
    const [base, factor] = BASE_UNITS.get(unit) ?? [unit, 1];
    // 15 digits drop the rounding error of the multiplication.
    return [{ name, unit: base, value: Number((value * factor).toPrecision(15)) }];
  });
}

/** The unit in which a graph has a value, and the factor that converts to it: `s` for times, `B` for sizes. */
export function findGraphUnit(unit = ""): { unit: string; factor: number } {
  const [base, factor = 1] = GRAPH_UNITS.get(unit) ?? [];
  if (base === "seconds") return { unit: "s", factor };
  return base === "bytes" ? { unit: "B", factor } : { unit, factor: 1 };
}

/** Formats values as `parsePerformance` reads them. Numbers have no exponent and at most 6 decimals. */
export function formatPerformance(values: readonly PerformanceValue[]): string {
  return values.map(
    ({ label, value, unit = "", warning = "", critical = "", minimum, maximum }) => {
      const name = /^[^\s'=]+$/.test(label) ? label : `'${label.replaceAll("'", "''")}'`;
      const number = numberText(value);
      const measured = number === "" ? "U" : number + unit;
      const data = [measured, warning, critical, numberText(minimum), numberText(maximum)].join(
        ";",
      );
      return `${name}=${data.replace(/;+$/, "")}`;
    },
  ).join(" ");
}

function numberText(value: number | undefined): string {
  if (value === undefined || !Number.isFinite(value)) return "";
  return Number.isInteger(value) ? String(BigInt(value)) : String(Number(value.toFixed(6)));
}

/** Cuts performance data between two items. */
export function truncatePerformance(text: string, maxBytes: number): string {
  const { text: start, droppedBytes } = truncateUtf8(text, maxBytes);
  return droppedBytes === 0 ? text : start.slice(0, Math.max(0, start.lastIndexOf(" ")));
}

function boundOf<K extends string>(name: K, text: string | undefined): { [P in K]?: number } {
  const [, number, unit] = VALUE.exec(text ?? "") ?? [];
  if (number === undefined || unit !== "") return {};
  return { [name]: numberOf(number) } as { [P in K]?: number };
}

/** Some plugins print a decimal comma, by their locale. */
function numberOf(text: string): number {
  return Number(text.replace(",", "."));
}
