/**
 * The `gcheck` command that makes the same change as a request of the web UI. The UI shows it if the change needs
 * a signature, which only the operator's own machine can make.
 * @module
 */
import { quoteWord } from "../../../../base/quote.ts";

/** The fields that the requests for silences have. */
interface SilenceFields {
  readonly kind?: string;
  readonly schedule?: string;
  readonly check?: string;
  readonly nodes?: readonly string[];
  readonly for?: string;
  readonly hold?: string;
  readonly comment?: string;
}

/** The command for a write to a path of the API, such as `schedules/web/pause`. */
export function formatCommand(path: string, body: SilenceFields = {}): string {
  const words = listWords(path.split("/").map(decodeURIComponent), body);
  return ["gcheck", ...words.map(quoteWord), "-sign", "KEYFILE"].join(" ");
}

function listWords([resource, name, step]: string[], body: SilenceFields): string[] {
  const { kind = "silence", schedule, check, nodes, for: duration, hold, comment } = body;
  const flags = (given: Record<string, string | undefined>) =>
    Object.entries(given).flatMap(([flag, value]) => value ? [`-${flag}`, value] : []);
  const shared = flags({ nodes: nodes?.join(","), for: duration, hold, comment });
  if (resource === "schedules") return ["schedule", step!, name!];
  if (resource === "maintenance") return ["maintenance", "end", ...shared];
  if (name !== undefined) return ["silence", "remove", name];
  if (kind === "silence") return ["silence", "add", ...flags({ schedule, check }), ...shared];
  if (kind === "maintenance") return ["maintenance", "start", ...shared];
  const subject = [schedule, check].filter(Boolean).join("/");
  return [kind, ...subject ? [subject] : [], ...shared];
}
