/** Repairs with the apt of Debian 12. `tests/distributions` has its other releases. */
import { testApt } from "../support/hosts/apt_trials.ts";

testApt("apt 2");
