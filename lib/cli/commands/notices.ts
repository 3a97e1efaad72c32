/**
 * Warns in the lists of entries about those that members do not accept.
 * @module
 */
import { describeNotice } from "../../model/views/view/notices.ts";
import { warn } from "../safety_checks.ts";
import type { CommandContext } from "./context.ts";
import { apiOf } from "./daemon_replies.ts";

/** The kinds of entries that each list shows. */
const KINDS = {
  schedule: ["schedule", "pause"],
  silence: ["silence", "maintenance", "ack", "accept"],
  token: ["token"],
  secret: ["secret"],
  receiver: ["receiver"],
};

/** Runs `print`, and then warns of the entries of its list that a member does not accept. */
export async function withUnaccepted<T>(
  context: CommandContext,
  list: keyof typeof KINDS,
  print: () => Promise<T>,
): Promise<T> {
  const [result, { notices }] = await Promise.all([
    print(),
    apiOf(context).ask({ type: "notices" }),
  ]);
  const own = notices.filter(({ kind = "" }) => KINDS[list].includes(kind));
  const omitted = own.length === 0 ? [] : notices.filter(({ type }) => type === "omitted");
  for (const notice of [...own, ...omitted]) warn(context, describeNotice(notice));
  return result;
}
