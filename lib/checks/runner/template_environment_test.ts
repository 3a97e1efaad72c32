/** The template of a file, the variables of the daemon, and the release that has sent it. */
import { assert, assertEquals } from "@std/assert";
import { FakeHost } from "../../../tests/support/fakes/fake_host.ts";
import { packTemplate } from "../templates/packed.ts";
import { fillChecks } from "../variables/node.ts";
import { FileTemplates } from "./file_templates.ts";

Deno.test("the role check cannot read the daemon's environment through a template", async () => {
  const templates = new FileTemplates({ host: new FakeHost(), timers: { after: () => () => {} } });
  const values = { node: new Map(), tags: new Map(), env: new Map([["TOKEN", "hunter2"]]) };
  const fill = (mark: object) => {
    const content = packTemplate({ file: "motd.tmpl", text: "{{env.TOKEN}}", variables: [] });
    const check = { name: "motd", type: "file_equals", fields: { path: "/etc/motd", content } };
    return templates.fill(fillChecks([{ ...check, ...mark }], values)[0], AbortSignal.any([]));
  };
  // First, so that its result is in the cache.
  assertEquals((await fill({})).fields.content, "hunter2");
  const { fields, problem } = await fill({ confinedTo: ["/"] });
  assert(problem?.includes("TOKEN"), problem);
  assert(!JSON.stringify([fields, problem]).includes("hunter2"));
});

Deno.test("a template cannot pass a list to json", async () => {
  const templates = new FileTemplates({ host: new FakeHost(), timers: { after: () => () => {} } });
  const variables = [{ target: {}, values: { a: ["x", "y"] } }];
  const content = packTemplate({ file: "a.tmpl", text: "{{vars.a | json}}", variables });
  const check = { name: "a", type: "file_equals", fields: { path: "/a", content } };
  const [filled] = fillChecks([check], { node: new Map(), tags: new Map() });
  const { problem } = await templates.fill(filled, AbortSignal.any([]));
  assert(problem.includes("json needs a string, not a list"));
});
