/**
 * The names that the daemon knows, for completion.
 * @module
 */
import type { Reply, Request } from "../../api/protocol.ts";
import type { CommandContext } from "../commands/context.ts";
import { follow } from "../commands/daemon_replies.ts";

/** A word that may be typed. */
export interface Candidate {
  readonly word: string;
  /** A few words that the shell shows beside it. */
  readonly about?: string;
}

/** A kind of name that the daemon knows. */
export type NameKind =
  | "members"
  | "conditions"
  | "batches"
  | "schedules"
  | "checks"
  | "schedules and checks"
  | "silences";

const REQUESTS: Readonly<Record<NameKind, Request>> = {
  members: { type: "members" },
  conditions: { type: "members" },
  batches: { type: "batches" },
  schedules: { type: "schedules" },
  checks: { type: "schedules" },
  "schedules and checks": { type: "schedules" },
  silences: { type: "silences" },
};

/** The names that arrive within `-timeout`, each once. Raises the errors of the client. */
export async function fetchNames(context: CommandContext, kind: NameKind): Promise<Candidate[]> {
  const found = new Map<string, Candidate>();
  await follow(context, REQUESTS[kind], (reply) => {
    for (const candidate of namesIn(reply, kind)) found.set(candidate.word, candidate);
  });
  return [...found.values()];
}

function namesIn(reply: Reply, kind: NameKind): Candidate[] {
  switch (reply.type) {
    case "members":
      return reply.members.flatMap(({ name, state, tags, facts }): Candidate[] =>
        kind === "members" ? [{ word: name, about: state }] : Object.entries({ ...facts, ...tags })
          .map(([key, value]) => ({ word: `${key}=${value}` }))
      );
    case "batches":
      return reply.batches.map(({ batchId, command, origin }) => ({
        word: batchId,
        about: command ?? `sent to ${origin}`,
      }));
    case "schedule": {
      const { name, checks } = reply.schedule;
      const ofChecks = checks.map((check) => ({ word: check.name, about: `check of ${name}` }));
      return [
        ...kind === "checks" ? [] : [{ word: name }],
        ...kind === "schedules" ? [] : ofChecks,
      ];
    }
    case "silence":
      return [{ word: reply.silence.id, about: reply.silence.comment }];
    default:
      return [];
  }
}
