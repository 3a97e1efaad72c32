/**
 * `history -diff`: the differences of the files that members have replaced.
 * @module
 */
import { foldNames } from "../../../model/views/name_list.ts";
import { periodOf } from "../../../model/views/since.ts";
import { replacedFilesText } from "../../../model/views/text/differences.ts";
import { warn } from "../../safety_checks.ts";
import type { ContextOf } from "../context.ts";
import { repliesTo } from "../daemon_replies.ts";

/** Reads the files that the flags select. Returns a function that prints them and returns the members that have not answered. */
export async function readReplacedFiles(
  context: ContextOf<"history">,
): Promise<() => readonly string[]> {
  const { argument: check, since, until, target: { nodes } } = context.settings;
  const query = { ...periodOf(context.clock.wallMs(), since, until), nodes, ...check && { check } };
  const pages = (await repliesTo(context, { type: "replaced_files", query }))
    .filter((reply) => reply.type === "replaced_files");
  const { unanswered, more } = pages[0]!;
  return () => {
    const files = pages.flatMap(({ files }) => files);
    context.print(`\n${replacedFilesText(files, context.color, context.columns)}`);
    const names = (members: readonly string[]) => foldNames(members).join(", ");
    if (more) {
      warn(context, "only the newest files are shown: -until, -nodes or a check can select others");
    }
    if (unanswered.length > 0) {
      warn(context, `the files of members that do not answer are missing: ${names(unanswered)}`);
    }
    return unanswered;
  };
}
