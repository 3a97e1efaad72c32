/** The walk of `first_hour_long_test.ts` as root, and from source. */
import { testRelease } from "../support/hosts/service_hosts.ts";
import { walkFirstHour } from "./first_hour.ts";

const WAYS = {
  "with the executable, as root": { isRoot: true },
  "from source, as a user": { isFromSource: true },
  "from source, as root": { isFromSource: true, isRoot: true },
};

for (const [name, way] of Object.entries(WAYS)) {
  testRelease(`the first hour works ${name}`, () => walkFirstHour(way));
}
