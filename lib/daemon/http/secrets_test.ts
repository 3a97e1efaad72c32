import { assertEquals } from "@std/assert";
import { SeededRandom } from "../../../tests/sim/simulator/time.ts";
import { VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { OWNER } from "../../operations/security/tokens/caller.ts";
import { SESSIONS_PER_TOKEN_MAX } from "./limits.ts";
import { IssuedSecrets } from "./secrets.ts";

Deno.test("a secret ends with its time, and only those of its own token evict it", async () => {
  const clock = new VirtualTime();
  const tokens = {
    isCatchingUp: false,
    stamped: (token) => ({ caller: token ? { token, role: "view" } : OWNER, stamp: "1" }),
  };
  const random = new SeededRandom("secrets");
  const secrets = new IssuedSecrets({ clock, random, tokens, lifetimeMs: 1_000 });
  const own = secrets.issue(OWNER).secret;
  const many = Array.from(
    { length: SESSIONS_PER_TOKEN_MAX + 1 },
    () => secrets.issue({ token: "wall", role: "view" }).secret,
  );
  const roles = () => [own, many[0]!, many[1]!].map((secret) => secrets.find(secret)?.caller.role);
  await clock.pass(999);
  assertEquals(roles(), ["admin", undefined, "view"]);
  await clock.pass(1);
  assertEquals(roles(), [undefined, undefined, undefined]);
});
