/** The README's example and then the tutorial, in one home folder. `first_hour_full_test.ts` has the other ways. */
import { testRelease } from "../support/hosts/service_hosts.ts";
import { walkFirstHour } from "./first_hour.ts";

testRelease("the first hour works with the executable, as a user", () => walkFirstHour({}));
