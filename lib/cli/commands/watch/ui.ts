/**
 * The command `ui`: prints a login link for the web UI.
 * @module
 */
import { isLoopback, splitHostPort } from "../../../base/address.ts";
import { EXIT_STATUS } from "../../../base/errors.ts";
import { printable } from "../../../base/printable.ts";
import { printOutput } from "../../output.ts";
import type { ContextOf } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";

/** Prints the link. Returns the exit code. */
export async function ui(context: ContextOf<"ui">): Promise<number> {
  const link = await apiOf(context).ask({ type: "login_link" });
  const { url, expiresAtMs } = link;
  printOutput(context, {
    text: () => `${printable(url)}\n`,
    document: { url, expires_at: new Date(expiresAtMs).toISOString() },
  });
  if (context.terminal && context.settings.output === "text") {
    context.printError(`the link logs in once, within 5 minutes${tunnelHint(url)}\n`);
  }
  return EXIT_STATUS.ok;
}

/** A hint on how to reach a web UI on a loopback address from another machine. */
function tunnelHint(url: string): string {
  const { host, port } = URL.parse(url) ?? {};
  if (!host || !port) return "";
  const { hostname } = splitHostPort(host);
  if (hostname !== "localhost" && !isLoopback(hostname)) return "";
  return `; from another machine, first run: ssh -N -L ${port}:${host} HOST`;
}
