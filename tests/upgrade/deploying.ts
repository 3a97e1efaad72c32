/**
 * Helpers for the tests of `deploy` across releases.
 * @module
 */
import { assertEquals } from "@std/assert";
import type { Fleet } from "./fleet.ts";
import { CURRENT } from "./programs.ts";

/** The members of each fleet. */
export const NAMES = ["a", "b"];

/** What an operator does with a fleet. */
export function operate(fleet: Fleet) {
  const manage = (name: string, content: string) => (
    {
      type: "file_equals",
      path: fleet.path(`${name}-{{node.name}}`),
      content,
      mode: "0644",
      repair: true,
    }
  );
  return {
    manage,
    async upgrade(name: string) {
      await fleet.node(name).leave();
      await fleet.restart(name, CURRENT);
      await fleet.converged();
    },
    texts: (name = "conf") =>
      NAMES.map((node) => Deno.readTextFileSync(fleet.path(`${name}-${node}`))),
    deploy(content: string, more = {}) {
      const conf = manage("conf", content);
      const valid = { type: "file_contains", path: conf.path, check: "good", depends_on: "conf" };
      return [
        "deploy",
        fleet.file("app", { conf, valid, ...more }).replace("-file=", ""),
        "-nodes=*",
      ];
    },
    async run(args: string[], expected = 0, client = CURRENT, through = "a") {
      const { code, stdout, stderr } = await fleet.gcheck(through, args, client);
      assertEquals(code, expected, stdout + stderr);
      return stdout + stderr;
    },
  };
}
