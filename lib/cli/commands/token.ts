/**
 * The command `token`: creates, lists and revokes named tokens.
 * @module
 */
import type { WrittenEntry } from "../../daemon/api/entry_changes.ts";
import {
  formatNamedToken,
  isTokenName,
  newNamedToken,
  TOKEN_NAME_RULE,
  verifierOf,
} from "../../operations/security/tokens/named_token.ts";
import { encodeStoredToken, TOKENS } from "../../operations/security/tokens/token_entry.ts";
import { EXIT_CODE, UsageError } from "../../base/errors.ts";
import { printable } from "../../base/printable.ts";
import { tokenRecord } from "../../model/views/records/json_records.ts";
import type { TokenChangeRecord } from "../../model/views/records/json_types.ts";
import { table } from "../../model/views/text/table.ts";
import { printOutput } from "../output.ts";
import { receiptsStatus, receiptsText } from "../schedule_output.ts";
import { type Signer, signerOf } from "../signed_submission.ts";
import type { CommandContext, ContextOf } from "./context.ts";
import { apiOf } from "./daemon_replies.ts";
import { removeEntry, writerOf } from "./entries.ts";
import { withUnaccepted } from "./notices.ts";

/** Runs the subcommand. Returns the exit code. */
export async function token(context: ContextOf<"token">): Promise<number> {
  const { argument: step, secondArgument: name = "" } = context.settings;
  if (step === "list") return await withUnaccepted(context, "token", () => list(context));
  if (!isTokenName(name)) {
    throw new UsageError(`bad name ${JSON.stringify(name)}: expected ${TOKEN_NAME_RULE}`);
  }
  const signer = await signerOf(context);
  if (step === "create") return await create(context, name, signer);
  const { receipts } = await revoke(context, name, signer);
  printOutput(context, {
    text: (options) => receiptsText(`token ${name} revoked`, receipts, options),
    document: { name, change: "revoked", members: receipts } satisfies TokenChangeRecord,
  });
  return receiptsStatus(receipts);
}

/** In the format text, stdout gets only the token, so that it can be redirected. */
async function create(
  context: ContextOf<"token">,
  name: string,
  signer: Signer | undefined,
): Promise<number> {
  const { role = "view", paths, expiresInMs, outFile = "-", output } = context.settings;
  const current = await apiOf(context).entry(TOKENS, name);
  if (current.entry?.value !== undefined) {
    throw new UsageError(`token "${name}" exists already: revoke it first, or choose another name`);
  }
  const created = newNamedToken(name, context.random);
  const createdAtMs = Math.floor(context.clock.wallMs());
  const expiresAtMs = expiresInMs ? createdAtMs + expiresInMs : undefined;
  const grant = { role, createdAtMs, author: context.user(), expiresAtMs, paths };
  const value = encodeStoredToken({ ...grant, ...verifierOf(created) });
  const change = { collection: TOKENS, key: name, value };
  const written = await writerOf(context, signer).write(current, change);
  const text = formatNamedToken(created);
  try {
    if (outFile !== "-") context.createSecret(outFile, `${text}\n`);
  } catch (error) {
    // The token could not be saved, so revoke it to free its name.
    await revoke(context, name, signer);
    throw error;
  }
  const { receipts: members } = written;
  const shown = outFile === "-" ? { token: text } : {};
  printOutput(context, {
    text: () => outFile === "-" ? `${text}\n` : "",
    document: {
      ...tokenRecord({ name, ...grant }),
      ...shown,
      change: "created",
      members,
    } satisfies TokenChangeRecord,
  });
  if (output === "text") {
    context.printError(receiptsText(`token ${name} (${role}) created`, members, context));
  }
  return receiptsStatus(members);
}

async function revoke(
  context: ContextOf<"token">,
  name: string,
  signer: Signer | undefined,
): Promise<WrittenEntry> {
  const current = await apiOf(context).entry(TOKENS, name);
  const { entry } = current;
  if (entry === undefined) {
    // The user may have typed a token instead of its name, so do not print what looks like one.
    const which = /[0-9a-f]{32}/i.test(name) ? "with this name" : `"${name}"`;
    throw new UsageError(`there is no token ${which}: "gcheck token list" shows all`);
  }
  return await removeEntry(context, { ...current, entry }, signer);
}

async function list(context: CommandContext): Promise<number> {
  const reply = await apiOf(context).ask({ type: "tokens" });
  const lines = reply.tokens.map(tokenRecord);
  const hasLimits = lines.some(({ expires_at, paths }) => expires_at ?? paths);
  const heads = ["NAME", "ROLE", "CREATED", "BY", ...hasLimits ? ["EXPIRES", "PATHS"] : []];
  const seconds = (time: string) => time.replace(/\.\d+/, "");
  const rows = lines.map(({ name, role, created_at, author, expires_at = "never", paths }) =>
    [name, role, seconds(created_at), author, seconds(expires_at), paths?.join() ?? ""]
      .slice(0, heads.length).map((text) => ({ text: printable(text) }))
  );
  const refusals = reply.tokens.filter(({ refusal }) => refusal !== undefined)
    .map(({ name, refusal }) => `${printable(`${name} is not accepted: ${refusal}`)}\n`);
  printOutput(context, {
    text: (options) =>
      rows.length === 0 ? "no tokens\n" : table(heads, { ...options, rows }) + refusals.join(""),
    document: { tokens: lines },
    lines,
  });
  return EXIT_CODE.ok;
}
