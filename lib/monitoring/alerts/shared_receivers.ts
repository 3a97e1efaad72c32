/**
 * The values of `gcheck notify set`. Each receiver is stored like a secret under its name, and so is the
 * heartbeat. A value is the JSON of the receiver's item in `notify`, or of the heartbeat's settings.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { withSource } from "../../base/flag_errors.ts";
import type { NotifySettings } from "./notifier.ts";
import { parseCaFile, parseReceivers, parseUrl } from "./receiver_settings.ts";

/** The name under which the heartbeat is stored. */
export const HEARTBEAT_NAME = "heartbeat";

/** The settings that one value adds to a member. */
export type SharedSettings = Pick<
  NotifySettings,
  "receivers" | "heartbeat" | "heartbeatProxy" | "heartbeatCaFile"
>;

/** Parses a value. Raises `UsageError`, which quotes no URL. */
export function parseSharedReceiver(name: string, value: string): SharedSettings {
  if (name === HEARTBEAT_NAME) return parseHeartbeat(value);
  const receivers = parseReceivers(`[${value}]`);
  if (receivers.length !== 1 || receivers[0]!.name !== name) {
    throw new UsageError(`expected one receiver with the name ${name}`);
  }
  if (receivers[0]!.kind !== "command") return { receivers };
  throw new UsageError(
    `the receiver ${name} runs a command, so it stays local: put it into a member's configuration`,
  );
}

/** The names for which a member's own configuration takes precedence. */
export function listLocalNames({ receivers = [], heartbeat }: SharedSettings): string[] {
  return [...receivers.map(({ name }) => name), ...heartbeat ? [HEARTBEAT_NAME] : []];
}

/** Adds shared settings to those of a member, which has none of their names. */
export function withSharedSettings(
  own: NotifySettings,
  shared: readonly SharedSettings[],
): NotifySettings {
  const receivers = [own, ...shared].flatMap((each) => each.receivers ?? []);
  return { ...own, ...shared.find(({ heartbeat }) => heartbeat), receivers };
}

function parseHeartbeat(value: string): SharedSettings {
  let given: Record<string, unknown> | null;
  try {
    given = JSON.parse(value);
  } catch {
    // The parser's message could quote the URL.
    given = null;
  }
  const parse = (key: string, read: (text: string) => string) =>
    given?.[key] === undefined ? undefined : withSource(key, () => read(String(given[key])));
  const heartbeat = parse("heartbeat", parseUrl);
  if (heartbeat === undefined) throw new UsageError("heartbeat is missing: expected a URL");
  return {
    heartbeat,
    heartbeatProxy: parse("heartbeat-proxy", (text) => parseUrl(text, ["http"])),
    heartbeatCaFile: parse("heartbeat-ca-file", parseCaFile),
  };
}
