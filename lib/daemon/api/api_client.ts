/**
 * The typed client of the API, for `gcheck` and the HTTP server. It joins the pages of a reply, and
 * leaves transport, deadlines and errors to the function that it is given.
 * @module
 */
import type { Target } from "../../model/target.ts";
import type {
  FleetStatus,
  History,
  HistoryQuery,
  MemberStatus,
  PassingMembers,
} from "../../model/views/fleet_model.ts";
import type { BatchInfo, MemberInfo } from "../../model/views/read_model.ts";
import type { ScheduleInfo } from "../../model/views/schedule_model.ts";
import type { SilenceInfo } from "../../model/views/silence_model.ts";
import type { LastReply, Reply, ReplyOf, Request } from "./protocol.ts";
import type { SecretInfo } from "../../model/views/secret_model.ts";
import type { DeploymentRecord } from "../../model/views/records/deployment_records.ts";

/**
 * Sends a request and returns all its replies. Throws if a reply is an `error`, or if the last reply is
 * missing.
 */
export type RequestSender = (request: Request) => Promise<readonly Reply[]>;

/** Makes requests of one daemon. `entry_changes.ts` has the requests that write entries. */
export class ApiClient {
  /** All replies to a request. */
  readonly replies: RequestSender;

  constructor(exchange: RequestSender) {
    this.replies = exchange;
  }

  /** The last reply to a request, for example `(await api.ask({ type: "tokens" })).tokens`. */
  async ask<R extends Request>(request: R): Promise<LastReply<R["type"]>> {
    return (await this.replies(request)).at(-1) as LastReply<R["type"]>;
  }

  /** All members, in no order. */
  async members(): Promise<MemberInfo[]> {
    return (await this.membersAndExpired()).members;
  }

  /** The members, and the names of those that were forgotten only because they stayed down. */
  async membersAndExpired(): Promise<{ members: MemberInfo[]; expired: readonly string[] }> {
    const pages = ofType(await this.replies({ type: "members" }), "members");
    return { members: pages.flatMap(({ members }) => members), expired: pages[0]?.expired ?? [] };
  }

  /** All schedules, in the order of their names. */
  async schedules(): Promise<ScheduleInfo[]> {
    return schedulesIn(await this.replies({ type: "schedules" }));
  }

  /** The silences that have not ended, in the order of their ends. */
  async silences(): Promise<SilenceInfo[]> {
    return silencesIn(await this.replies({ type: "silences" }));
  }

  /** The maintenances that some members have left. The `nodes` of each are the members that stay, if any. */
  async narrowedSilences(): Promise<SilenceInfo[]> {
    return silencesIn(await this.replies({ type: "silences", narrowed: true }));
  }

  /** The last deployments; or the one with an id, and its details. */
  async deployments(id?: string): Promise<DeploymentRecord[]> {
    return ofType(await this.replies({ type: "deployments", id }), "deployment_record").map((it) =>
      it.record
    );
  }

  /** All secrets in the order of their names; or the one with a name, also if it is removed. */
  async secrets(name?: string): Promise<SecretInfo[]> {
    return ofType(await this.replies({ type: "secrets", name }), "secret").map((it) => it.secret);
  }

  /** The status of the members of a target; by default, of all. */
  async status(target?: Target): Promise<FleetStatus> {
    return statusIn(await this.replies({ type: "status", target }));
  }

  /**
   * A member's status with all its checks, which the daemon fetches from that member. If the request fails
   * and `isUnanswered` returns true for the error, the member is returned as stale.
   */
  async withDetails(
    member: MemberStatus,
    isUnanswered: (error: unknown) => boolean,
  ): Promise<MemberStatus> {
    if (member.stale) return member;
    try {
      const replies = await this.replies({ type: "member_status", node: member.name });
      return { ...member, runs: ofType(replies, "run").map(({ run }) => run) };
    } catch (error) {
      if (!isUnanswered(error)) throw error;
      return { ...member, standing: "unknown", why: "it does not answer", stale: true };
    }
  }

  /** The events that a query selects. */
  async history(query: HistoryQuery): Promise<History> {
    const pages = ofType(await this.replies({ type: "history", query }), "history");
    return {
      events: pages.flatMap(({ events }) => events),
      unanswered: pages.flatMap(({ unanswered }) => unanswered),
      ...pages[0]?.lastKnown && { lastKnown: pages[0].lastKnown },
      more: pages.some(({ more }) => more),
    };
  }

  /** The batches that belong to the timeline of a query: none if it names a check. */
  async batchesSince(
    { sinceMs, nodes, check, timeline }: HistoryQuery,
  ): Promise<readonly BatchInfo[]> {
    if (!timeline || check !== undefined) return [];
    return (await this.ask({ type: "batches", sinceMs, nodes })).batches;
  }

  /** The newest version of a key of a replicated map. */
  entry(collection: string, key: string): Promise<ReplyOf<"entry">> {
    return this.ask({ type: "entry", collection, key });
  }
}

/** The status in the replies to the request `status`. */
export function statusIn(replies: readonly Reply[]): FleetStatus {
  const pages = ofType(replies, "status");
  const { collectors = [], unjoinedPeers, secretGaps, expired, notices } = pages[0] ?? {};
  const silences = silencesIn(replies);
  const counts = pages.flatMap(({ passing }) => passing ?? []);
  const sum = (name: keyof PassingMembers) => counts.reduce((sum, each) => sum + each[name], 0);
  const passing = { members: sum("members"), passed: sum("passed"), skipped: sum("skipped") };
  return {
    members: pages.flatMap(({ members }) => members),
    schedules: schedulesIn(replies),
    collectors,
    ...(unjoinedPeers && { unjoinedPeers }),
    ...(secretGaps && { secretGaps }),
    ...(expired && { expired }),
    ...(notices && { notices }),
    ...(silences.length > 0 && { silences }),
    ...(counts.length > 0 && { passing }),
  };
}

function schedulesIn(replies: readonly Reply[]): ScheduleInfo[] {
  return ofType(replies, "schedule").map(({ schedule }) => schedule);
}

function silencesIn(replies: readonly Reply[]): SilenceInfo[] {
  return ofType(replies, "silence").map(({ silence }) => silence);
}

function ofType<T extends Reply["type"]>(replies: readonly Reply[], type: T): ReplyOf<T>[] {
  return replies.filter((reply) => reply.type === type) as unknown as ReplyOf<T>[];
}
