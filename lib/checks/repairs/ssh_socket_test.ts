import { assertEquals } from "@std/assert";
import { findIgnoredAddress } from "./ssh_socket.ts";

Deno.test("a change of sshd fails only if its socket ignores an address that has changed", () => {
  const addresses = (configured: string, open = "") => (
    { socket: "ssh.socket", configured: configured.split(" "), open: open.split(" ") }
  );
  for (
    const [before, after, open, fails] of [
      ["*:22", "*:2222", "*:22", true],
      ["*:22", "*:22 *:2222", "*:22", true],
      ["*:22", "10.0.0.1:22", "*:22", true],
      ["*:22", "*:2222", "*:22 *:2222", true],
      ["*:22", "*:2222", "*:2222", false],
      ["*:22", "*:22", "*:2222", false],
      ["10.0.0.1:22", "10.0.0.1:2222", "*:2222", false],
    ] as const
  ) {
    const problem = findIgnoredAddress(addresses(before), addresses(after, open));
    assertEquals(problem !== undefined, fails, `${before} to ${after}, with ${open}`);
  }
});
