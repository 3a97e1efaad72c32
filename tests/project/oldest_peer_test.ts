/** Each release raises `OLDEST_PEER`, and removes the gates that no supported member needs any more. */
import { assertEquals } from "@std/assert";
import { REQUESTS } from "../../lib/daemon/api/requests.ts";
import { FEATURES, isOlder, OLDEST_PEER } from "../../lib/base/features.ts";
import { VERSION } from "../../lib/base/version.ts";
import { CHECK_TYPES } from "../../lib/checks/registry.ts";
import { RELEASES } from "../upgrade/releases.ts";

Deno.test("the oldest supported peer is the previous release", () => {
  assertEquals(OLDEST_PEER, RELEASES.findLast(({ version }) => version !== VERSION)?.version);
});

Deno.test("no gate remains for something that the oldest supported peer has", () => {
  const gates = Object.entries(FEATURES).map(([name, since]) => [`the feature ${name}`, since]);
  for (const { name, since, addedFields = {} } of CHECK_TYPES) {
    for (const release of [since, ...Object.keys(addedFields)]) {
      gates.push([`the type ${name}`, release]);
    }
  }
  for (const [name, { since, addedFields = {} }] of Object.entries(REQUESTS)) {
    for (const release of [since, ...Object.values(addedFields)]) {
      gates.push([`the request ${name}`, release]);
    }
  }
  const dead = gates.filter(([, since]) => since !== undefined && !isOlder(OLDEST_PEER, since));
  assertEquals(dead, [], "delete these gates, and the code for the members that lack them");
});
