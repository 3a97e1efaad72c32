/**
 * The commands that `gcheck` suggests in its messages. They reach the same daemon as the command that
 * was given, so they work as printed.
 * @module
 */
import { printable } from "../base/printable.ts";
import { quoteWord } from "../base/quote.ts";
import { CLIENT_FLAGS, type CommonSettings } from "./client_flags.ts";
import { findCommand, takesFlag } from "./definitions/groups.ts";
import { formatServer } from "./flag_values.ts";

/**
 * Matches the start of a quoted `gcheck` command, except one that the message says to run on another
 * member.
 */
const QUOTED_COMMAND = /"gcheck ([a-z][a-z-]*)(?=[^"]*"(?! there| on a))/g;

/** A command line with the flags that reach the daemon: `gcheck -cluster=eu results ID`. */
export function hintedCommand(settings: CommonSettings, words: readonly string[]): string {
  const { cluster, namesServer, server, credentialFlags = [] } = settings;
  const address = formatServer(server);
  // The file of a cluster has its servers, its token and its certificate.
  const needsServer = cluster === undefined ? address !== CLIENT_FLAGS.server.default : namesServer;
  const flags = [
    ...cluster === undefined || settings.isDefaultCluster ? [] : [`-cluster=${cluster}`],
    ...needsServer ? [`-server=${address}`] : [],
    ...credentialFlags,
  ];
  return printable(["gcheck", ...flags.map(quoteWord), ...words].join(" "));
}

/**
 * Adds the connection flags (see `hintedCommand`) to each quoted command in `text` that talks to a daemon.
 */
export function completeHints(settings: CommonSettings, text: string): string {
  return text.replace(QUOTED_COMMAND, (start, word) => {
    const command = findCommand(word);
    return command && takesFlag(command, "cluster") ? `"${hintedCommand(settings, [word])}` : start;
  });
}
