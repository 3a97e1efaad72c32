/**
 * The requests of `add -repair` to the member that it describes.
 * @module
 */
import { createHash } from "node:crypto";
import { roleRefusal } from "../../../operations/security/tokens/caller.ts";
import { HostError, UsageError } from "../../../base/errors.ts";
import { isTooOld } from "../../../base/features.ts";
import type { FieldValues } from "../../../checks/check_type.ts";
import { makeDescribingCheck, type NamedThing } from "../../../checks/present_state.ts";
import type { PathDetails } from "../../../checks/types/file_exists/details.ts";
import { ARTIFACT_DEFAULT_MAX_BYTES } from "../../../model/artifact.ts";
import type { FetchEnd } from "../../../model/fetch.ts";
import { BATCH_LABEL } from "../../../model/views/node_results.ts";
import type { MemberInfo } from "../../../model/views/read_model.ts";
import { readIdentity } from "../../clusters/identity.ts";
import { type Signer, signerOf } from "../../signed_submission.ts";
import type { ContextOf } from "../context.ts";
import { apiOf, follow, Forbidden } from "../daemon_replies.ts";
import { dryRunOn } from "../../deploy/ask_members.ts";
import { deriveContext } from "../derived_context.ts";
import { fetchRequest } from "../fetch.ts";
import { selectMembers } from "../secrets/secret_plan.ts";

/** The member of `-nodes`, and the means to ask it. */
export interface AskedMember {
  readonly context: ContextOf<"add">;
  readonly info: MemberInfo;
  readonly signer: Signer | undefined;
}

/** What the member says about a thing. */
export interface ThingDescription {
  /** The name of its check. */
  readonly name: string;
  /** All fields, `type` first. */
  readonly fields: FieldValues;
  readonly details: PathDetails;
  /** Why the member cannot describe it. */
  readonly problem?: string;
}

/** Finds the member of `-nodes`. Raises `UsageError`, and as `follow` does. */
export async function chooseMember(context: ContextOf<"add">): Promise<AskedMember> {
  const signer = await signerOf(context);
  const refusal = roleRefusal((await readIdentity(context)).caller, "admin");
  if (refusal !== undefined) throw new Forbidden(refusal, { reason: "unauthorised" });
  const { target } = context.settings;
  const members = selectMembers(await apiOf(context).members(), { nodes: target.nodes });
  if (members.length !== 1) {
    throw new UsageError(
      `flag -nodes selects ${members.length} members: name one of "gcheck list-members"`,
    );
  }
  const info = members[0]!;
  if (selectMembers(members, target).length === 0) {
    throw new UsageError(`flag -target does not select ${info.name}: give the target of its role`);
  }
  if (!isTooOld(info)) return { context, info, signer };
  throw new UsageError(`flag -repair: ${info.name} is too old for it: upgrade that member`);
}

/** Describes things in one dry run, in their order. Raises `UsageError`, and as `follow` does. */
export async function describeThings(
  { context, info, signer }: AskedMember,
  things: readonly NamedThing[],
): Promise<ThingDescription[]> {
  const named = things.map(makeDescribingCheck);
  const checks = named.map((check, at) =>
    things[at]!.word === "file" ? { ...check, fields: { ...check.fields, follow: false } } : check
  );
  const results = (await dryRunOn(context, { checks, nodes: [info.name], signer })).get(info.name);
  return named.map(({ name, type, fields }) => {
    const { outcome, output } = results?.get(name) ?? results?.get(BATCH_LABEL) ?? {};
    if (outcome?.status !== "warning") {
      return { name, fields, details: {}, problem: outcome?.reason ?? "it does not answer" };
    }
    const details = output?.droppedBytes === 0 ? JSON.parse(output.text) : {};
    return { name, fields: { type, ...fields, ...JSON.parse(outcome.reason) }, details };
  });
}

/** Raises `HostError` if the member could not describe a thing. */
export function requireDescribed({ info }: AskedMember, { name, problem }: ThingDescription): void {
  if (problem !== undefined) throw new HostError(`cannot add ${name} of ${info.name}: ${problem}`);
}

/** Passes the parts of a file to `onPart`. Raises `HostError` unless it arrives whole. */
export async function fetchParts(
  { context, info, signer }: AskedMember,
  path: string,
  onPart: (part: Uint8Array) => void,
): Promise<void> {
  const hash = createHash("sha256");
  const ends: FetchEnd[] = [];
  const settings = { ...context.settings, target: { nodes: [info.name] } };
  const wanted = { path, maxBytes: ARTIFACT_DEFAULT_MAX_BYTES };
  const request = await fetchRequest(deriveContext(context, { settings }), wanted, signer);
  await follow(context, request, (reply) => {
    if (reply.type === "file_end") ends.push(reply.end);
    if (reply.type !== "file_part") return;
    hash.update(reply.data);
    onPart(reply.data);
  }, () => settings.timeoutMs);
  const [end] = ends;
  if (end?.sha256 === hash.digest("hex") && !end.reason) return;
  throw new HostError(
    `cannot fetch ${path} from ${info.name}: ${end?.reason ?? "it has not arrived whole"}`,
  );
}
