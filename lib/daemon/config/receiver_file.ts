/**
 * Reads the file of `gcheck notify set`, which is a configuration file with only receivers and a heartbeat.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { withSource } from "../../base/flag_errors.ts";
import type { WarnOfSetting } from "../../base/flags/sources.ts";
import { parseReceivers, warnOfPort } from "../../monitoring/alerts/receiver_settings.ts";
import { warnOfMatch } from "../../monitoring/alerts/select/match.ts";
import { HEARTBEAT_NAME, parseSharedReceiver } from "../../monitoring/alerts/shared_receivers.ts";
import { parseConfigFile } from "./config_file.ts";
import { NOTIFY_SETTINGS } from "./notify_settings.ts";

const CA_FILE = NOTIFY_SETTINGS["heartbeat-ca-file"];

const SETTINGS = {
  notify: NOTIFY_SETTINGS.notify,
  heartbeat: NOTIFY_SETTINGS.heartbeat,
  "heartbeat-proxy": NOTIFY_SETTINGS["heartbeat-proxy"],
  // It is a path on the members, so it is not resolved from the folder of the file.
  "heartbeat-ca-file": { ...CA_FILE, value: { placeholder: "FILE", parse: String } },
};

/** Returns the values of the file by their names. Rejects with `UsageError`. */
export async function parseReceiverFile(
  path: string,
  text: string,
  warn: WarnOfSetting,
): Promise<Map<string, string>> {
  const given = await parseConfigFile(path, text, SETTINGS, warn);
  const values = new Map<string, string>();
  const notify = given.find(({ name }) => name === "notify");
  if (notify !== undefined) {
    const json = notify.texts[0]!;
    const receivers = withSource(notify.source, () => parseReceivers(json));
    const items: unknown[] = JSON.parse(json);
    for (const [index, receiver] of receivers.entries()) {
      const { name, match } = receiver;
      if (name === HEARTBEAT_NAME) {
        throw new UsageError(`${notify.source}: the name ${name} is reserved: rename the receiver`);
      }
      values.set(name, JSON.stringify(items[index]));
      withSource(notify.source, () => parseSharedReceiver(name, values.get(name)!));
      for (const each of [...warnOfMatch(name, match), ...warnOfPort(receiver)]) warn(each);
      if (receiver.kind !== "webhook" || receiver.body === undefined) continue;
      const { tryBody } = await import("../../monitoring/alerts/receivers/body.ts");
      for (const each of withSource(path, () => tryBody(receiver))) warn(each);
    }
  }
  const beat = given.filter((each) => each !== notify).map(({ name, texts }) => [name, texts[0]]);
  if (beat.length > 0) {
    const value = JSON.stringify(Object.fromEntries(beat.sort()));
    withSource(path, () => parseSharedReceiver(HEARTBEAT_NAME, value));
    values.set(HEARTBEAT_NAME, value);
  }
  if (values.size > 0) return values;
  throw new UsageError(`${path} has no receiver: expected the key notify or heartbeat`);
}
