import { assertEquals, assertMatch } from "@std/assert";
import { VERSION } from "../../base/version.ts";
import { findPartsWarning } from "./accepted_parts.ts";

Deno.test("an acceptance of one disk names the members that would accept all disks", () => {
  const parts = [{ schedule: "base", check: "disks", names: ["/backup"] }];
  const current = { name: "new", state: "alive", version: VERSION, runsGossipcheck: true };
  const old = ["alive", "failed", "left"].map((state) => ({
    ...current,
    name: state,
    state,
    version: "0.12.0",
  }));
  assertMatch(findPartsWarning({ parts }, [current, ...old]), /no alert: upgrade alive, failed$/);
  assertEquals(findPartsWarning({ parts }, [current]), undefined);
  assertEquals(findPartsWarning({}, old), undefined);
});
