/**
 * The names that the daemon knows, for completion.
 * @module
 */
import type { Reply, Request } from "../../daemon/api/protocol.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import type { CommandContext } from "../commands/context.ts";
import { follow } from "../commands/daemon_replies.ts";
import type { NameKind } from "./name_kinds.ts";

/** A word that may be typed. */
export interface Candidate {
  readonly word: string;
  /** A few words that the shell shows beside it. */
  readonly about?: string;
}

const REQUESTS: Readonly<Record<NameKind, Request>> = {
  members: { type: "members" },
  "absent members": { type: "members" },
  conditions: { type: "members" },
  tags: { type: "members" },
  "tag keys": { type: "members" },
  batches: { type: "batches" },
  schedules: { type: "schedules" },
  checks: { type: "schedules" },
  "schedules and checks": { type: "schedules" },
  silences: { type: "silences" },
  tokens: { type: "tokens" },
  secrets: { type: "secrets" },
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
      return reply.members.flatMap((member) => namesOfMember(member, kind));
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
    case "secret":
      return [{ word: reply.secret.name }];
    case "tokens":
      return reply.tokens.map(({ name, role }) => ({ word: name, about: role }));
    default:
      return [];
  }
}

function namesOfMember({ name, state, tags, facts }: MemberInfo, kind: NameKind): Candidate[] {
  if (kind === "members" || kind === "absent members") {
    const isOffered = kind === "members" || state === "failed" || state === "left";
    return isOffered ? [{ word: name, about: state }] : [];
  }
  return Object.entries(kind === "conditions" ? { ...facts, ...tags } : tags)
    .map(([key, value]) => ({ word: kind === "tag keys" ? key : `${key}=${value}` }));
}
