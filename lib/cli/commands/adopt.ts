/**
 * `add -repair`: makes checks that keep things as they are on one member, and saves the contents of its files.
 * @module
 */
import { createHash } from "node:crypto";
import { concat } from "@std/bytes";
import { dirname, join } from "@std/path";
import { roleRefusal } from "../../access/caller.ts";
import { HostError, UsageError } from "../../base/errors.ts";
import { supports } from "../../base/features.ts";
import { printable } from "../../base/printable.ts";
import { quote, quoteWord } from "../../base/quote.ts";
import type { FieldValues } from "../../checks/check_type.ts";
import {
  makeDescribingCheck,
  type NamedThing,
  type PresentCheck,
} from "../../checks/present_state.ts";
import { looksConfidential } from "../../model/confidential_files.ts";
import type { FetchEnd } from "../../model/fetch.ts";
import { BATCH_LABEL } from "../../status/node_results.ts";
import { readCaller, readIdentity } from "../clusters/identity.ts";
import { type Signer, signerOf } from "../signed_submission.ts";
import type { CommandContext } from "./context.ts";
import { apiOf, follow, Forbidden } from "./daemon_replies.ts";
import { dryRunOn } from "./deploy/ask_members.ts";
import { fetchRequest } from "./fetch.ts";
import { selectMembers } from "./secrets/secret_plan.ts";

const WORDS = ["package", "service", "user", "group", "file"];
/** The file is held in memory until it is known whether it is confidential. */
const FILE_MAX_BYTES = 256 * 1024 * 1024;
/** The largest value that is a valid secret both as text and as bytes. */
const SECRET_MAX_BYTES = 32 * 1024;

/** A check, and the local file that belongs to it. */
export interface AdoptedCheck extends PresentCheck {
  readonly copy?: { readonly path: string; readonly bytes: Uint8Array; readonly mode: number };
  /** What the user must still do. */
  readonly advice?: string;
}

/** Asks the member of `-nodes`. Writes nothing. Raises `UsageError`, `HostError`, and as `follow` does. */
export async function adopt(
  context: CommandContext,
  things: readonly NamedThing[],
): Promise<AdoptedCheck[]> {
  const { word } = things[0]!;
  if (!WORDS.includes(word)) {
    throw new UsageError(
      `flag -repair: cannot add a check of type ${quote(word)}: expected ${WORDS.join(", ")}`,
    );
  }
  const checks = things.map(makeDescribingCheck);
  const signer = await signerOf(context);
  const node = await chooseMember(context);
  const results = (await dryRunOn(context, { checks, nodes: [node], signer })).get(node);
  const adopted: AdoptedCheck[] = [];
  for (const { name, type, fields: named } of checks) {
    const { status, reason = "it does not answer" } =
      (results?.get(name) ?? results?.get(BATCH_LABEL))?.outcome ?? {};
    if (status !== "warning") throw new HostError(`cannot add ${name} of ${node}: ${reason}`);
    // With its version, a package would fail after the next security update.
    const { version: _, ...found }: FieldValues = JSON.parse(reason);
    const fields = { type, ...named, ...found };
    const check = word === "file"
      ? await adoptFile(context, { name, fields }, { node, signer })
      : { name, fields };
    adopted.push({
      ...check,
      fields: {
        ...check.fields,
        ...await lacksHome(context, found, { node, signer }) && { create_home: false },
        repair: true,
      },
    });
  }
  return adopted;
}

async function chooseMember(context: CommandContext): Promise<string> {
  const refusal = roleRefusal(await readCaller(await readIdentity(context)), "admin");
  if (refusal !== undefined) throw new Forbidden(refusal, { reason: "unauthorised" });
  const members = selectMembers(await apiOf(context).members(), context.settings.target);
  if (members.length !== 1) {
    throw new UsageError(
      `flag -nodes selects ${members.length} members: name one of "gcheck list-members"`,
    );
  }
  if (supports(members[0]!, "deployments")) return members[0]!.name;
  throw new UsageError(`flag -repair: ${members[0]!.name} is too old for it: upgrade that member`);
}

interface AskedMember {
  readonly node: string;
  readonly signer: Signer | undefined;
}

/** A repair creates the home of a user by default, and many system users have none. */
async function lacksHome(
  context: CommandContext,
  { home }: FieldValues,
  { node, signer }: AskedMember,
): Promise<boolean> {
  if (home === undefined) return false;
  const check = makeDescribingCheck({ word: "file", named: String(home) });
  const results = await dryRunOn(context, { checks: [check], nodes: [node], signer });
  return results.get(node)?.get(check.name)?.outcome.status !== "warning";
}

async function adoptFile(
  context: CommandContext,
  { name, fields }: PresentCheck,
  asked: AskedMember,
): Promise<AdoptedCheck> {
  const { type, filetype, linked_to: linked, ...attributes } = fields;
  const path = String(fields.path);
  if (linked !== undefined) {
    return { name, fields: { type: type!, path, filetype: filetype!, linked_to: linked } };
  }
  if (filetype === "directory") return { name, fields };
  if (filetype !== "file") throw new HostError(`cannot add ${name}: it is a ${filetype}`);
  const bytes = await fetchBytes(context, path, asked);
  const folder = dirname(context.settings.files![0]!);
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
  const isProgram = text.includes("\0") && bytes.length > SECRET_MAX_BYTES;
  const managed = { type: "file_equals", ...attributes };
  if (text.trim() === "" || !looksConfidential(isProgram ? "" : text, String(fields.mode))) {
    const source = join("files", join("/", path));
    return {
      name,
      fields: { ...managed, source },
      copy: { path: join(folder, source), bytes, mode: 0o644 },
    };
  }
  if (bytes.length > SECRET_MAX_BYTES) {
    throw new HostError(
      `cannot add ${name}: it seems confidential, and has over ${SECRET_MAX_BYTES} bytes: get it with "gcheck fetch", and make a template of it`,
    );
  }
  const secret = path.replace(/[^A-Za-z0-9]+/g, "_").slice(-60).replace(/^[^A-Za-z]+/, "");
  const copy = { path: join(folder, "secrets", secret), bytes, mode: 0o600 };
  // `secret set` drops the last line break of a text, and keeps bytes as they are.
  const isText = !/[\0\r\ufeff\ufffd]|\n\n$/.test(text);
  const content = `{{secrets.${secret}}}${isText && text.endsWith("\n") ? "\n" : ""}`;
  const command = `gcheck secret set ${secret} -nodes ${quoteWord(asked.node)} -file ${
    quoteWord(copy.path)
  }${isText ? "" : " -binary"}`;
  const advice = `${path} is confidential: keep its copy out of git, and run: ${command}`;
  return { name, fields: { ...managed, content, secret: true }, copy, advice: printable(advice) };
}

async function fetchBytes(
  context: CommandContext,
  path: string,
  { node, signer }: AskedMember,
): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  const ends: FetchEnd[] = [];
  await follow(
    context,
    await fetchRequest(context, { path, maxBytes: FILE_MAX_BYTES }, signer),
    (reply) => {
      if (reply.type === "file_part") parts.push(reply.data.slice());
      if (reply.type === "file_end") ends.push(reply.end);
    },
    () => context.settings.timeoutMs,
  );
  const [bytes, [end]] = [concat(parts), ends];
  if (end?.sha256 === createHash("sha256").update(bytes).digest("hex") && !end.reason) return bytes;
  throw new HostError(
    `cannot fetch ${path} from ${node}: ${end?.reason ?? "it has not arrived whole"}`,
  );
}
