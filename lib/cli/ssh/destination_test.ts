import { assertEquals, assertThrows } from "@std/assert";
import { GossipcheckError } from "../../base/errors.ts";
import { formatServer, SERVER_ADDRESS } from "../flag_values.ts";
import { listSshArguments } from "./destination.ts";

Deno.test("ssh gets only the user and the port that were given", () => {
  for (
    const [text, args] of [
      ["ssh://web-1", "-- web-1"],
      ["ssh://admin@web_1.example:2222", "-l admin -p 2222 -- web_1.example"],
      ["ssh://ada@corp.example@web-1", "-l ada@corp.example -- web-1"],
      ["ssh://[2001:db8::1]", "-- 2001:db8::1"],
      ["ssh://root@[::1]:22", "-l root -p 22 -- ::1"],
    ]
  ) {
    const server = SERVER_ADDRESS.parse(text);
    assertEquals(listSshArguments(server.ssh).join(" "), args);
    assertEquals(formatServer(server), text);
  }
});

Deno.test("a name that could be an option or shell code is refused", () => {
  const names = ["", "-oProxyCommand=x", "-v", "a b", "a;b", "$(id)", "`id`", "a\nb", "a'b", "%h"];
  const texts = [...names, ...names.map((name) => `${name}@web-1`), "web-1:0", "web-1:x", "a/b"];
  for (const text of texts) {
    assertThrows(() => SERVER_ADDRESS.parse(`ssh://${text}`), GossipcheckError, "", text);
  }
});

Deno.test("a password in the address is not repeated", () => {
  const { message } = assertThrows(() => SERVER_ADDRESS.parse("ssh://ada:hunter2@web-1"));
  assertEquals(message.includes("hunter2"), false);
});
