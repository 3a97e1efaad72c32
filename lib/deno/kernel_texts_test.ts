import { assertEquals } from "@std/assert";
import { Inspections } from "./inspections.ts";
import { KernelTexts } from "./kernel_texts.ts";

Deno.test("checks that read files of the kernel at the same time each get the text once", async () => {
  const texts = new KernelTexts(new Inspections());
  const names = ["ostype", "ostype", "ostype", "none"];
  const found = await Promise.all(names.map((name) => texts.read(`/proc/sys/kernel/${name}`, {})));
  assertEquals(found, ["Linux\n", "Linux\n", "Linux\n", undefined]);
});
