import { assertEquals } from "@std/assert";
import { forecastProject } from "./project_forecast.ts";

/** The forecast for a new first file, if Compose rejects the project and these files exist. */
function forecast(existing) {
  const paths = ["/srv/shop/defaults.yaml", "/srv/shop/compose.yaml"];
  const runShell = (script) => {
    const code = script.includes(" config ") ? 1 : 0;
    const output = script.includes(" version") ? "2.40.0\n" : "";
    return Promise.resolve({ end: { type: "exited", code }, output, errors: "", droppedBytes: 0 });
  };
  const fileStatus = (path) => existing.includes(path) ? { type: "file" } : undefined;
  const plan = { operations: [{ kind: "write", content: { base64: "" } }] };
  const cause = { verb: "restart", path: paths[0], plan };
  return forecastProject({ paths, profiles: [] }, cause, { host: { runShell, fileStatus } });
}

Deno.test("a plan warns of a rejected Compose file only if the project's other files exist", async () => {
  assertEquals(await forecast([]), "");
  assertEquals(
    await forecast(["/srv/shop/compose.yaml"]),
    " (warning: Compose rejects it with the present files)",
  );
});
