/**
 * Names the members of an alert that is over.
 * @module
 */
import { NAMED_MEMBERS_MAX } from "../../status/headline.ts";
import { sortNames } from "../../status/name_list.ts";
import type { AlertNews } from "../alert.ts";
import type { ComparedAlert } from "../log/comparison.ts";
import { OTHERS } from "../log/notification_log.ts";

/** A message with `nodes`, if it is an end and the log has the names of all its few members. */
export function withRecoveredMembers(news: AlertNews, { incidents }: ComparedAlert): AlertNews {
  if (news.state !== "resolved" || news.count > NAMED_MEMBERS_MAX) return news;
  const nodes = incidents.filter(({ key, state }) => key !== OTHERS && state === "closed")
    .map(({ record }) => record.node);
  return nodes.length === news.count ? { ...news, nodes: sortNames(nodes) } : news;
}
