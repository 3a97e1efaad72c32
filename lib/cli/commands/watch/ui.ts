/**
 * The command `ui`: prints a login link for the web UI.
 * @module
 */
import { formatAddress, isLoopback, splitHostPort } from "../../../base/address.ts";
import { EXIT_CODE } from "../../../base/errors.ts";
import { printable } from "../../../base/printable.ts";
import type { ReplyOf } from "../../../daemon/api/protocol.ts";
import { printOutput } from "../../output.ts";
import type { ContextOf } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";

/** Prints the link. With `ssh://`, forwards the web UI until Control-C. Returns the exit code. */
export async function ui(context: ContextOf<"ui">): Promise<number> {
  const link = await apiOf(context).ask({ type: "login_link" });
  const forwarding = context.findForwarding?.();
  if (forwarding === undefined) {
    printLink(context, link, tunnelHint(link.url));
    return EXIT_CODE.ok;
  }
  const { forwardConnections, listenOnLoopback } = await import("./forwarded_ui.ts");
  const { tls, host, port } = link.listens;
  const listener = listenOnLoopback(forwarding, port);
  // Only the login code is the member's: it must not choose the site that the user opens.
  const code = /#login=([\w-]*)$/.exec(link.url)?.[1];
  const url = `${tls ? "https" : "http"}://${formatAddress(listener.local)}/#login=${code}`;
  // Control-C must end the forwarding in order from the moment at which the link is shown.
  const forwarded = forwardConnections(context, { ...forwarding, listener }, { host, port });
  const warning = tls ? "; the browser will warn that the certificate is for another name" : "";
  printLink(context, { ...link, url }, `${warning}; Control-C ends the forwarding`);
  await forwarded;
  return EXIT_CODE.ok;
}

function printLink(
  context: ContextOf<"ui">,
  { url, expiresAtMs }: ReplyOf<"login_link">,
  hint: string,
): void {
  printOutput(context, {
    text: () => `${printable(url)}\n`,
    document: { url, expires_at: new Date(expiresAtMs).toISOString() },
  });
  if (context.terminal && context.settings.output === "text") {
    context.printError(`the link logs in once, within 5 minutes${hint}\n`);
  }
}

/** A hint on how to reach a web UI on a loopback address from another machine. */
function tunnelHint(url: string): string {
  const { host, port } = URL.parse(url) ?? {};
  if (!host || !port) return "";
  const { hostname } = splitHostPort(host);
  if (hostname !== "localhost" && !isLoopback(hostname)) return "";
  return `; from another machine, first run: ssh -N -L ${port}:${host} HOST`;
}
