/** A third of the ways to install a release, with all releases. */
import { testReleases } from "./all_releases.ts";

testReleases(0);
