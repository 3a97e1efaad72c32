/**
 * Members as tiles.
 * @module
 */
import type { MemberStatusRecord } from "../../../../model/views/records/fleet_records.ts";
import { h, type VNode } from "../../../../base/npm/preact.ts";
import { href } from "../data/route.ts";
import { describeMember } from "../model/problems.ts";
import { memberTone, type Tone } from "../model/tones.ts";
import { widestPx } from "../model/words.ts";
import { Mark } from "./marks.tsx";

/** With more members in a view, a tile has only a shape. */
const LABELLED_MAX = 200;

/** One member. */
export interface Tile {
  readonly name: string;
  readonly tone: Tone;
  readonly label: string;
}

/** The tile of a member's status, which names what fails. */
export function memberTile(member: MemberStatusRecord): Tile {
  return { name: member.node, tone: memberTone(member), label: describeMember(member) };
}

/** Links to members. `total` is the number of members in the whole view. */
export function Tiles({ tiles, total }: { tiles: readonly Tile[]; total: number }): VNode {
  const isDense = total > LABELLED_MAX;
  const nameWidth = widestPx(tiles.map(({ name }) => name));
  return (
    <div class={isDense ? "dots" : "tiles"} style={{ "--name-width": `${nameWidth}px` }}>
      {tiles.map(({ name, tone, label }) => {
        const link = { href: href({ view: "members", name }), title: `${name}: ${label}` };
        // Among thousands, the Tab key stops only at the members with a problem.
        const tabIndex = tone === "pass" ? -1 : undefined;
        return isDense
          ? <a key={name} class={`mark ${tone}`} tabIndex={tabIndex} {...link} />
          : (
            <a key={name} class={`tile ${tone}`} {...link}>
              <Mark tone={tone} />
              <b>{name}</b>
              <span>{label}</span>
            </a>
          );
      })}
    </div>
  );
}
