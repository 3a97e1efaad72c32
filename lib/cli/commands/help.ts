/**
 * `gcheck help TOPIC` and `gcheck help TYPE`. `gcheck help COMMAND` is handled by the parser.
 * @module
 */
import { EXIT_CODE, UsageError } from "../../base/errors.ts";
import { nearWord } from "../../base/near_word.ts";
import { findTypeSynonym, LISTED_TYPES } from "../../checks/type_hints.ts";
import { commandHelp } from "../client_help.ts";
import { COMMANDS, readCommand } from "../definitions/groups.ts";
import { HELP_TOPICS } from "../definitions/help_topics.ts";
import { topicHelp } from "../help_topics.ts";
import type { ContextOf } from "./context.ts";

/** Prints the help. Raises `UsageError` that names the nearest command, topic or type. */
export function help({ settings, print }: ContextOf<"help">): Promise<number> {
  const word = settings.argument!;
  print(topicHelp(word) ?? helpOnOtherWord(word));
  return Promise.resolve(EXIT_CODE.ok);
}

function helpOnOtherWord(word: string): string {
  const type = HELP_TOPICS.some((topic) => topic === `${word}s`)
    ? undefined
    : findTypeSynonym(word);
  if (type) throw new UsageError(`no help on ${JSON.stringify(word)}: for such a check, ${type}`);
  const topics: readonly string[] = [...HELP_TOPICS, ...LISTED_TYPES.map(({ name }) => name)];
  const nearest = nearWord(word, [...Object.keys(COMMANDS), ...topics]);
  if (nearest === undefined || !topics.includes(nearest)) return commandHelp(readCommand(word));
  throw new UsageError(`no help on ${JSON.stringify(word)}: the nearest topic is ${nearest}`);
}
