import { assertEquals } from "@std/assert";
import { factsText } from "./facts.ts";

Deno.test("a long list of members is cut on a terminal only, and not with -v", () => {
  const members = [..."abcdefghij"].map((letter) => ({
    name: letter.repeat(12),
    address: { host: "10.0.0.1", port: 1 },
    state: "alive" as const,
    tags: {},
    facts: { arch: letter === "a" ? "aarch64" : "x86_64" },
    runsGossipcheck: true,
    self: false,
  }));
  const namesAll = [{}, { terminal: true }, { terminal: true, verbose: true }].map((options) => {
    const text = factsText(members, { color: false, ...options });
    return members.every(({ name }) => text.includes(name));
  });
  assertEquals(namesAll, [true, false, true]);
});
