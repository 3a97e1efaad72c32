/**
 * `add -repair`: makes checks that keep things as they are on one member, and says for each thing what it
 * has taken and what it has left out.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { quote } from "../../../base/quote.ts";
import type { NamedThing } from "../../../checks/present_state.ts";
import type { Suggestion, WrittenCheck } from "../../../checks/language/files/extend.ts";
import type { ContextOf } from "../context.ts";
import type { Adoption } from "./adoption.ts";
import { adoptFiles } from "./files.ts";
import {
  type AskedMember,
  chooseMember,
  describeThings,
  requireDescribed,
  type ThingDescription,
} from "./member.ts";

/** What the check of each kind of thing does not manage. */
const LEFT_OUT: Readonly<Record<string, string>> = {
  package: "its version, its repository and its configuration files",
  service: "its unit file and its configuration files",
  compose: "its Compose files and the files that they name",
  user: "its password, its SSH keys and the files in its home",
  group: "its members",
};
const WORDS = [...Object.keys(LEFT_OUT), "file"];
const SAFETY_ADVICE =
  "a deploy restarts and verifies a service only if the role says how: complete " +
  "its restart_after and a health check";

/**
 * Asks the member of `-nodes`. `present` has the checks that the role has already. Writes nothing. Raises
 * `UsageError`, `HostError`, and as `follow` does.
 */
export async function adopt(
  context: ContextOf<"add">,
  things: readonly NamedThing[],
  present: readonly WrittenCheck[],
): Promise<Adoption> {
  const { word } = things[0]!;
  if (!WORDS.includes(word)) {
    throw new UsageError(
      `flag -repair: cannot add a check of type ${quote(word)}: expected ${WORDS.join(", ")}`,
    );
  }
  const member = await chooseMember(context);
  if (word === "file") return await adoptFiles(member, things.map(({ named }) => named), present);
  const checks: WrittenCheck[] = [];
  for (const each of await describeThings(member, things)) {
    requireDescribed(member, each);
    checks.push(await makeCheck(member, each));
  }
  const notes = checks.map((check) =>
    `${check.name}: took ${describeTaken(check)}; left out ${LEFT_OUT[word]}`
  );
  if (checks.some(({ suggestion }) => suggestion)) notes.push(SAFETY_ADVICE);
  return { checks, copies: [], notes };
}

async function makeCheck(
  member: AskedMember,
  { name, fields }: ThingDescription,
): Promise<WrittenCheck> {
  // With its version, a package would fail after the next security update.
  const { version: _, ...kept } = fields;
  // A repair creates the home of a user by default, and many system users have none.
  const homes = fields.home === undefined ? [] : [{ word: "file", named: String(fields.home) }];
  const [home] = await describeThings(member, homes);
  return {
    name,
    fields: { ...kept, ...home?.problem !== undefined && { create_home: false }, repair: true },
    ...fields.running === true && { suggestion: suggestSafety(name) },
  };
}

/** The comments for the check of a service. The pattern also covers files that are added later. */
export function suggestSafety(service: string): Suggestion {
  return {
    purpose:
      "For safe deploys, name the files that this service reads, and complete its health check.",
    fields: { restart_after: "file *", validate: "COMMAND THAT TESTS THE FILES" },
    check: {
      name: `${service} answers`,
      fields: { type: "http", url: "http://localhost:PORT/", depends_on: service },
    },
  };
}

function describeTaken({ fields }: WrittenCheck): string {
  const taken = Object.entries(fields).filter(([key]) => !["type", "name", "repair"].includes(key));
  return taken.map(([key, value]) => `${key}=${value}`).join(" ") || "its name";
}
