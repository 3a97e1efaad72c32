/**
 * Finds the interfaces of the default routes in the kernel's routing tables.
 * @module
 */

/** The routing tables of Linux, IPv4 and IPv6 (`proc(5)`). */
export const ROUTE_FILES = ["/proc/net/route", "/proc/net/ipv6_route"] as const;

/** Route flags (`linux/route.h`): the route is usable; it rejects packets. */
const UP = 0x1;
const REJECT = 0x200;

/** The interface of a default route. */
interface DefaultRoute {
  readonly name: string;
  readonly metric: number;
}

/** The names of the interfaces with a default route in `/proc/net/route`, the preferred one first. */
export function defaultInterfaces4(table: string): string[] {
  return byMetric(
    table.split("\n").flatMap((line): DefaultRoute[] => {
      const [name = "", destination, , flags = "", , , metric = "", mask] = line.trim().split(
        /\s+/,
      );
      if (!/^0+$/.test(destination ?? "") || !/^0+$/.test(mask ?? "")) return [];
      return isUsable(flags) ? [{ name, metric: Number(metric) }] : [];
    }),
  );
}

/** The interfaces with a default route in `/proc/net/ipv6_route`, the preferred one first. */
export function defaultInterfaces6(table: string): string[] {
  return byMetric(
    table.split("\n").flatMap((line): DefaultRoute[] => {
      const [destination, length, , , , metric = "", , , flags = "", name = ""] = line.trim()
        .split(/\s+/);
      if (!/^0{32}$/.test(destination ?? "") || length !== "00" || name === "lo") return [];
      return isUsable(flags) ? [{ name, metric: Number.parseInt(metric, 16) }] : [];
    }),
  );
}

function isUsable(flags: string): boolean {
  const bits = Number.parseInt(flags, 16);
  return (bits & UP) !== 0 && (bits & REJECT) === 0;
}

function byMetric(routes: readonly DefaultRoute[]): string[] {
  const sorted = routes.toSorted((a, b) => a.metric - b.metric);
  return [...new Set(sorted.map(({ name }) => name))];
}
