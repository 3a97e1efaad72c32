import { crossed } from "./main.ts";

Deno.test("an ended alert that a cut-off sender has posted again is ended again", async () => {
  await crossed(17);
});

Deno.test("an end does not lie in Alertmanager's future after a step of the clock", async () => {
  await crossed(250);
});
