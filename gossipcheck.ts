/**
 * The executable `gossipcheck`, which is both programs. It runs the one whose name it is called by,
 * through a link; by another name, `gossipcheck daemon` is `gossipcheckd`, and anything else is
 * `gcheck`. It gives up the permissions that only the other program needs before it loads the one.
 * @module
 */
import process from "node:process";
import configuration from "./deno.json" with { type: "json" };
import { calledProgram, isHelperMode } from "./lib/base/called_program.ts";
import { ignoreUserSignals, USER_SIGNALS } from "./lib/base/deno/process/user_signals.ts";
import { keepPermissions } from "./lib/base/deno/startup/permissions.ts";

const { program, args } = calledProgram(process.argv0, Deno.args);
const { [program]: needed, gossipcheck: granted } = configuration.permissions;
keepPermissions(needed, { granted });
if (isHelperMode(args[0])) {
  ignoreUserSignals();
  const { runHelperMode } = await import("./lib/daemon/workers/writer.ts");
  await runHelperMode(args[0]);
} else if (program === "gossipcheckd") {
  // These would end the program while it loads. No reload is lost: nothing has been read yet.
  for (const signal of ["SIGHUP", ...USER_SIGNALS] as const) {
    Deno.addSignalListener(signal, () => {});
  }
  const { runDaemon } = await import("./main.ts");
  await runDaemon(args);
} else {
  const { runGcheck } = await import("./cli.ts");
  await runGcheck(args);
}
