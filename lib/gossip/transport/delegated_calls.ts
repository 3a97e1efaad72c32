/**
 * One request to thousands of members. The caller divides them into groups, and the first member of each
 * group, its delegate, asks the others. Most responses are equal, so the delegate returns each only once.
 * The caller itself asks those members for which it gets no response, so a delegate that is down, cut off
 * or of an earlier release loses nothing.
 * @module
 */
import { NAME_MAX_BYTES } from "../../base/limits.ts";
import {
  bytes,
  count,
  encodeMessage,
  list,
  row,
  text,
  tryDecode,
} from "../../base/msgpack_codec.ts";
import { askEach } from "./parallel_calls.ts";
import type { Method, PeerCalls } from "./peer_calls.ts";

/** Members that one delegate asks. */
const GROUP_SIZE = 64;
/** With fewer members, delegates would add more delay than they save work. */
const DELEGATED_FROM = 256;
/** Maximum size of the distinct responses of a group. */
const GROUP_MAX_BYTES = 256 * 1024;
/** Longer than two calls in turn that are not answered. */
const DELEGATE_TIMEOUT_MS = 12_000;

/** Asks a delegate to send a request to some members. */
export interface GroupRequest<Request> {
  readonly members: readonly string[];
  readonly request: Request;
}

/** What the members of a group have answered. */
export interface GroupResponses {
  /** The distinct responses, encoded. */
  readonly responses: readonly Uint8Array[];
  /** For each member, the number of its response from 1; 0 if there is none. */
  readonly numbers: readonly number[];
}

/** The call that asks a delegate to call `method` on a group. */
export function groupMethod<Request, Response>(
  method: Method<Request, Response>,
): Method<GroupRequest<Request>, GroupResponses> {
  return {
    name: `${method.name}.group`,
    request: row<GroupRequest<Request>>({
      members: list(text({ max: NAME_MAX_BYTES }), GROUP_SIZE),
      request: method.request,
    }),
    response: row<GroupResponses>({
      responses: list(bytes({ max: GROUP_MAX_BYTES }), GROUP_SIZE),
      numbers: list(count(GROUP_SIZE), GROUP_SIZE),
    }),
  };
}

/**
 * Makes this node a delegate for a method that only reads. `ask` gets the response of one member, or
 * `undefined` to leave that member to the caller; by default it makes one call.
 */
export function serveAsDelegate<Request, Response>(
  calls: PeerCalls,
  method: Method<Request, Response>,
  ask = async (member: string, request: Request): Promise<Response | undefined> => {
    const result = await calls.call(member, method, request);
    return result.ok ? result.response : undefined;
  },
): void {
  calls.serve(groupMethod(method), async ({ members, request }) => {
    const responses: Uint8Array[] = [];
    const numbers = members.map(() => 0);
    const numberByResponse = new Map<string, number>();
    let roomBytes = GROUP_MAX_BYTES;
    await askEach([...members.entries()], async ([index, member]) => {
      const response = await ask(member, request);
      if (response === undefined) return;
      const encoded = encodeMessage(method.response, response);
      const key = encoded.toBase64();
      if (!numberByResponse.has(key) && encoded.length <= roomBytes) {
        roomBytes -= encoded.length;
        numberByResponse.set(key, responses.push(encoded));
      }
      numbers[index] = numberByResponse.get(key) ?? 0;
    });
    return { responses, numbers };
  });
}

export interface DelegationOptions<Request, Response> {
  readonly calls: Pick<PeerCalls, "call">;
  readonly method: Method<Request, Response>;
  /** Returns the request for the next group. */
  readonly request: () => Request;
  /** Called with each response. Members with equal responses may share one object. */
  readonly onResponse: (member: string, response: Response) => void;
  /** No further group is asked once it has aborted. */
  readonly signal?: AbortSignal | undefined;
}

/** Asks members through delegates. Resolves with those that are left to the caller: all, if they are few. */
export async function askThroughDelegates<Request, Response>(
  members: readonly string[],
  { calls, method, request, onResponse, signal }: DelegationOptions<Request, Response>,
): Promise<readonly string[]> {
  if (members.length < DELEGATED_FROM) return members;
  const ofGroup = groupMethod(method);
  const groups = Array.from(
    { length: Math.ceil(members.length / GROUP_SIZE) },
    (_, index) => members.slice(index * GROUP_SIZE, (index + 1) * GROUP_SIZE),
  );
  const left = new Set(members);
  await askEach(groups, async (group) => {
    if (signal?.aborted) return;
    const asked = { members: group, request: request() };
    const result = await calls.call(group[0]!, ofGroup, asked, DELEGATE_TIMEOUT_MS);
    if (!result.ok) return;
    const responses = result.response.responses.map((each) => tryDecode(method.response, each));
    group.forEach((member, index) => {
      const response = responses[(result.response.numbers[index] ?? 0) - 1];
      if (response === undefined) return;
      left.delete(member);
      onResponse(member, response);
    });
  });
  return [...left];
}
