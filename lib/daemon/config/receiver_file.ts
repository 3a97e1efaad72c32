/**
 * Reads the file of `gcheck notify set`, which is a configuration file with only receivers and a heartbeat.
 * @module
 */
import { SourceText } from "../../base/data_formats/source.ts";
import { UsageError } from "../../base/errors.ts";
import { withSource } from "../../base/flag_errors.ts";
import type { Given, WarnOfSetting } from "../../base/flags/sources.ts";
import { contentLines } from "../../base/text_encoding.ts";
import { nameItem, parseReceivers, warnOfPort } from "../../monitoring/alerts/receiver_settings.ts";
import { warnOfMatch } from "../../monitoring/alerts/select/match.ts";
import { HEARTBEAT_NAME, parseSharedReceiver } from "../../monitoring/alerts/shared_receivers.ts";
import { parseDocument, settingsIn } from "./config_file.ts";
import { NOTIFY_SETTINGS } from "./notify_settings.ts";
import { DAEMON_SETTINGS } from "./settings_table.ts";

const TEMPLATE = /\{\{.*\}\}/s;
const VARIABLE = /\$\{[A-Za-z_][^}]*\}/;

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
  const given = await readSettings(path, text, warn);
  const values = new Map<string, string>();
  const notify = given.find(({ name }) => name === "notify");
  if (notify !== undefined) {
    const json = notify.texts[0]!;
    // Errors name the receiver and no line: only the line of the key `notify` is known.
    checkItems(path, json, warn);
    const receivers = withSource(path, () => parseReceivers(json));
    const items: unknown[] = JSON.parse(json);
    for (const [index, receiver] of receivers.entries()) {
      const { name, match } = receiver;
      if (name === HEARTBEAT_NAME) {
        throw new UsageError(`${path}: the name ${name} is reserved: rename the receiver`);
      }
      values.set(name, JSON.stringify(items[index]));
      withSource(path, () => parseSharedReceiver(name, values.get(name)!));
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

/** Reads the settings. Its errors about the shape of the file differ from those of a daemon. */
async function readSettings(path: string, text: string, warn: WarnOfSetting): Promise<Given[]> {
  if (contentLines(text).length === 0) return [];
  const source = new SourceText(text);
  const root = await parseDocument(path, source);
  if (root.type === "null") return [];
  if (root.type !== "object") {
    throw new UsageError(
      `${path}: expected the key notify with a list of receivers, such as ` +
        '"notify: [{name: ops, webhook: URL}]"',
    );
  }
  const keys = (root.children ?? []).map(({ children }) => String(children?.[0]?.value));
  const isOwn = (key: string) => Object.hasOwn(SETTINGS, key);
  const foreign = keys.find((key) => !isOwn(key) && Object.hasOwn(DAEMON_SETTINGS, key));
  if (foreign !== undefined && keys.some(isOwn)) {
    throw new UsageError(
      `${path}: unknown setting "${foreign}": it belongs to the configuration of a daemon; ` +
        `copy only ${keys.filter(isOwn).join(", ")} into a new file`,
    );
  }
  const given = settingsIn(root, { path, source, table: SETTINGS, warn });
  for (const each of given) {
    if (each.name !== "notify") checkLiteral(each.source, each.texts, warn);
  }
  return given;
}

/** Applies `checkLiteral` to the fields of all receivers. `parseReceivers` refuses a list of another shape. */
function checkItems(path: string, json: string, warn: WarnOfSetting): void {
  let items: unknown;
  try {
    items = JSON.parse(json);
  } catch {
    return;
  }
  for (const [index, item] of Array.isArray(items) ? items.entries() : []) {
    for (const [key, value] of item?.constructor === Object ? Object.entries(item) : []) {
      if (key !== "body") checkLiteral(`${path}: ${nameItem(item, index)}: ${key}`, value, warn);
    }
  }
}

/** Refuses `{{…}}` and warns of `${NAME}` in a value that is used as it is. Quotes nothing of the value. */
function checkLiteral(place: string, value: unknown, warn: WarnOfSetting): void {
  const texts = listStrings(value);
  if (texts.some((text) => TEMPLATE.test(text))) {
    throw new UsageError(
      `${place}: {{…}} is not expanded here: write the value itself; members store it like a secret`,
    );
  }
  if (texts.some((text) => VARIABLE.test(text))) {
    warn(`${place}: \${…} is not expanded, and is used as it is: write the value itself`);
  }
}

function listStrings(value: unknown): string[] {
  if (typeof value === "string") return [value];
  return typeof value === "object" ? Object.values(value ?? {}).flatMap(listStrings) : [];
}
