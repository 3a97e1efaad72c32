import { assertEquals } from "@std/assert";
import { MemoryFolders } from "../../../support/fakes/memory_folders.ts";
import { Schedule } from "../time.ts";
import { SimulatedLinux } from "./linux.ts";
import { PRELUDE, SYSTEMD_SCENARIOS } from "./scenarios.ts";

for (const [name, { script, lines }] of Object.entries(SYSTEMD_SCENARIOS)) {
  Deno.test(`simulated systemd: ${name}`, async () => {
    const time = new Schedule();
    let output = "";
    const linux = new SimulatedLinux(time, new MemoryFolders());
    const print = (text) => {
      output += text;
    };
    void linux.run(PRELUDE + script, { print });
    await time.passSettled(60_000);
    assertEquals(output.trimEnd().split("\n"), lines);
  });
}
