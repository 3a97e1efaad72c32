import { assertEquals, assertMatch } from "@std/assert";
import { parseCheckFile } from "../../../../tests/support/samples/check_file.ts";
import { findRiskyLayouts } from "./risky_layouts.ts";

const file = (name, action, more = {}) => ({
  [name]: { type: "file_lines", path: `/etc/${name}`, lines: "x", repair: true, action, ...more },
});
const runs = (more) => ({ runs: { type: "service", name: "shop", repair: true, ...more } });
const warnings = (...parts) =>
  findRiskyLayouts(
    parseCheckFile(new TextEncoder().encode(JSON.stringify(Object.assign(...parts)))),
  )
    .map(({ check, message }) => `${check}: ${message}`).join("\n");

Deno.test("several files that each restart a service get the line to write", () => {
  const restart = "systemctl restart shop";
  for (const other of ["service shop restart", "t && systemctl -q try-restart 'shop.service'"]) {
    assertMatch(
      warnings(file("a", restart), file("b c", other)),
      /^a: .* add "shop_runs: \{ type: service, name: shop, .* restart_after: \[a, 'b c'\] \}"$/,
    );
  }
  assertMatch(
    warnings(file("a", "systemctl reload shop"), file("b", "/etc/init.d/shop reload"), runs()),
    /give check "runs" "reload_after: \[a, b\]"$/,
  );
  assertEquals(warnings(file("a", restart), file("b", "systemctl restart blog"), runs()), "");
  const [web, db] = ["role=web", "role=db"].map((only_if) => ({ only_if }));
  assertEquals(warnings(file("a", restart, web), file("b", restart, db)), "");
});

Deno.test("a service that is skipped while a file that restarts it differs gets the line too", () => {
  const conf = () => file("conf", "systemctl restart shop");
  const between = file("between", undefined, { depends_on: "conf" });
  assertMatch(
    warnings(conf(), between, runs({ depends_on: "between" })),
    /restart_after: \[conf\]/,
  );
  assertEquals(warnings(conf(), runs({ after: "conf" })), "");
});

Deno.test("a subscribed file that restarts its service itself would defeat validate", () => {
  const found = warnings(file("conf", "systemctl restart shop"), runs({ restart_after: "conf" }));
  assertMatch(found, /^conf: .* before "validate" .* remove this action$/);
});

Deno.test("an action that uses a secret and restarts the daemon must be detached", () => {
  const action = (verb) => `enroll {{secrets.key}} && systemctl ${verb} gossipcheck.service`;
  assertMatch(warnings(file("conf", action("restart"))), /^conf: .* add "detach: true"$/);
  assertEquals(warnings(file("conf", action("restart"), { detach: true })), "");
  assertEquals(warnings(file("conf", action("reload"))), "");
  assertEquals(warnings(file("conf", "systemctl restart gossipcheck")), "");
});
