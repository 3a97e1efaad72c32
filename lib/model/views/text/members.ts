/**
 * The table of `gcheck list-members`.
 * @module
 */
import { isTooOld, TOO_OLD } from "../../../base/features.ts";
import { formatAddress } from "../../../base/address.ts";
import { printable } from "../../../base/printable.ts";
import { unreachableText } from "../../unreachable.ts";
import { describeNames, sortNames } from "../name_list.ts";
import type { MemberInfo } from "../read_model.ts";
import { labelMemberState } from "../view/labels.ts";
import { printableCell } from "./cell_text.ts";
import { countIfAny, plural } from "./counts.ts";
import { type Cell, type Style, table, type TextOptions } from "./table.ts";

const UNKNOWN_VERSION_HINT =
  "unknown: the tags leave no room for the version, or the member is too old\n";

/** A row for each member, and a line that counts them by state. */
export function membersText(members: readonly MemberInfo[], options: TextOptions): string {
  const whole = { whole: options.terminal !== true || options.verbose === true };
  const saysYesToAll = !whole.whole && members.every((each) => gossipcheckCell(each) === "yes");
  const label = (state: string) => options.terminal ? labelMemberState(state) : state;
  const showsSignatures = members.some(({ requiresSignatures }) => requiresSignatures);
  const rows = members.map((member): Cell[] => [
    { text: printableCell(member.name, whole) },
    { text: printableCell(formatAddress(member.address)) },
    stateCell(member, label(member.state)),
    { text: saysYesToAll ? "" : gossipcheckCell(member) },
    versionCell(member),
    ...showsSignatures ? [signaturesCell(member)] : [],
    { text: printableCell(tagsText(member.tags), whole) },
    {
      text: [member.self && "this daemon", member.ephemeral && "ephemeral"].filter(Boolean).join(
        ", ",
      ),
    },
  ]);
  const byState = Map.groupBy(members, ({ state }) => state);
  const states = (["alive", "suspect", "failed", "left"] as const)
    .flatMap((state) => countIfAny(byState.get(state)?.length ?? 0, label(state)));
  const foreign = members.filter((member) => gossipcheckCell(member) === "no").length;
  const unsupported = members.filter((member) => member.unsupported !== undefined).length;
  const conflicts = members.filter(({ conflict }) => conflict !== undefined).length;
  const parts = [
    ...states,
    ...countIfAny(members.filter(({ unreachable }) => unreachable).length, "unreachable"),
    ...countIfAny(foreign, "foreign"),
    ...countIfAny(unsupported, "unsupported"),
    ...countIfAny(conflicts, conflicts === 1 ? "name conflict" : "name conflicts"),
  ];
  const columns = [
    { head: "NAME", weight: 2, names: true },
    { head: "ADDRESS", weight: 2 },
    { head: "STATE", weight: 2 },
    { head: "GOSSIPCHECK", optional: foreign + unsupported === 0 },
    { head: "VERSION", fixed: true },
    ...showsSignatures ? [{ head: "SIGNATURES", fixed: true }] : [],
    { head: "TAGS", weight: 2 },
    { head: "", fixed: true },
  ];
  const tooOld = members.filter(isTooOld).map(({ name }) => printable(name));
  const total = plural(members.length, "member");
  return [
    rows.length === 0 ? "" : table(columns, { ...options, rows }),
    members.some(hasUnknownVersion) ? UNKNOWN_VERSION_HINT : "",
    tooOld.length > 0 ? `${TOO_OLD}: ${describeNames(tooOld, { maxColumns: 60 })}\n` : "",
    ...reachNotes(members).map((note) => `${printable(note)}\n`),
    parts.length === 0 ? `${total}\n` : `${total}: ${parts.join(", ")}\n`,
  ].join("");
}

/** Says what to do about the members that are unreachable, or reached only through others. */
function reachNotes(members: readonly MemberInfo[]): string[] {
  const listNames = (some: readonly MemberInfo[]) =>
    describeNames(some.map(({ name }) => name), { maxColumns: 60 });
  const unreachable = members.filter(({ unreachable }) => unreachable);
  const indirect = members.filter(({ indirect }) => indirect);
  const [first, second] = unreachable;
  const notes = first === undefined
    ? []
    : [unreachableText(listNames(unreachable), second ? undefined : first.address)];
  if (indirect.length === 0) return notes;
  const through = `this daemon reaches ${listNames(indirect)} only through other members: ` +
    "open the port between these hosts, for TCP and UDP in both directions";
  return [...notes, through];
}

function gossipcheckCell({ runsGossipcheck, unsupported }: MemberInfo): string {
  if (unsupported !== undefined) return "unsupported";
  return runsGossipcheck ? "yes" : "no";
}

function hasUnknownVersion({ runsGossipcheck, version }: MemberInfo): boolean {
  return runsGossipcheck && version === undefined;
}

function versionCell(member: MemberInfo): Cell {
  if (hasUnknownVersion(member)) return { text: "unknown", style: "dim" };
  const text = printableCell(member.version ?? "");
  return isTooOld(member) ? { text, style: "yellow" } : { text };
}

function signaturesCell({ runsGossipcheck, requiresSignatures }: MemberInfo): Cell {
  if (!runsGossipcheck) return { text: "" };
  if (requiresSignatures === undefined) return { text: "unknown", style: "dim" };
  return requiresSignatures ? { text: "required" } : { text: "optional", style: "yellow" };
}

function stateCell(
  { state, degraded, indirect, unreachable, conflict }: MemberInfo,
  label: string,
): Cell {
  if (conflict !== undefined) {
    const other = formatAddress(conflict);
    return { text: `${label}, name conflict with ${other}`, style: "red" };
  }
  if (unreachable) return { text: `${label}, unreachable`, style: "red" };
  if (indirect) return { text: `${label}, only through others`, style: "yellow" };
  const styles: Readonly<Record<MemberInfo["state"], Style>> = {
    alive: "green",
    suspect: "yellow",
    failed: "red",
    left: "dim",
  };
  return degraded === undefined
    ? { text: label, style: styles[state] }
    : { text: `${label}, ${degraded} only`, style: "yellow" };
}

function tagsText(tags: Readonly<Record<string, string>>): string {
  return sortNames(Object.keys(tags)).map((key) => `${key}=${tags[key]}`).join(",");
}
