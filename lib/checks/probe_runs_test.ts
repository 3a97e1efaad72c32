/** Every check type runs only what its trait `runs` declares. */
import { assertEquals } from "@std/assert";
import { FakeHost } from "../../tests/support/fakes/fake_host.ts";
import { HostError } from "../base/errors.ts";
import { startsProcesses } from "./probe_runs.ts";
import { CHECK_TYPES } from "./registry.ts";

/** The calls of a host that start a process. */
const STARTERS = ["inspect", "runShell", "runWriter", "processes", "kernelText", "fileSystem"];

Deno.test("the example of every check type starts a process only if the type declares that", async () => {
  const undeclared = [];
  for (const type of CHECK_TYPES.filter((type) => !startsProcesses(type))) {
    const host = new FakeHost();
    if (typeof type.example.path === "string") host.files.set(type.example.path, "{}");
    for (const method of STARTERS) {
      host[method] = () => {
        undeclared.push(`${type.name}: ${method}`);
        return Promise.reject(new HostError("not permitted"));
      };
    }
    const context = { host, signal: new AbortController().signal, timeoutMs: 1_000 };
    await type.probe(type.example, context).catch((error) => {
      if (!(error instanceof HostError)) throw error;
    });
  }
  assertEquals(undeclared, []);
});

Deno.test("every check type with a shell command in a field runs a user's program", () => {
  const commands = CHECK_TYPES.filter(({ runs }) => runs.program !== "user").flatMap((type) =>
    Object.keys(type.fields).filter((name) => type.fields[name].kind.isShell)
  );
  // Only a repair runs `validate`, and the policy for actions covers it.
  assertEquals(new Set(commands), new Set(["validate"]));
});
