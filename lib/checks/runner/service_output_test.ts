import { assertEquals } from "@std/assert";
import { ServiceOutput } from "./service_output.ts";

Deno.test("the log of a service has no color codes, and no secret that they divide", () => {
  const log = "\x1b[32mlistening\x1b[0m\n\x1b[31merror\x1b[0m: bad key \x1b[1mhun\x1b[0mter2\n";
  const redact = (text) => text.replaceAll("hunter2", "***");
  assertEquals(new ServiceOutput("shop", log).sort({ audience: "alerts", redact, keep: String }), {
    text: "listening\nerror: bad key ***\n",
    errorLine: "shop wrote: error: bad key ***",
  });
});
