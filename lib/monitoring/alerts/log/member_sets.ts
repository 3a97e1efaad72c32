/**
 * The encoding of the sets of members in a log. Each id is stored once, in a sorted table. Each distinct set
 * is stored once, as a bitmap over that table, or as a list of positions if that is shorter.
 * @module
 */
import { WireError } from "../../../base/errors.ts";
import { bytes, count, type Decoded, list, optional, row } from "../../../base/msgpack_codec.ts";

const ID_BYTES = 6;
/** Far more than a call or a replicated map carries. */
const TABLE_MAX_BYTES = 16 * 1024 * 1024;

/** All sets of a log. */
export type PackedSets = Decoded<typeof MEMBER_SETS>;
/** All sets of a log. */
export const MEMBER_SETS = row({
  ids: bytes({ max: TABLE_MAX_BYTES }),
  sets: list(
    row({
      bits: optional(bytes({ max: TABLE_MAX_BYTES })),
      /** The distance of each position from the one before. */
      gaps: optional(list(count())),
    }),
  ),
});

/** Packs some sets. `indexes` gives the index of each set in the result. */
export function packSets(
  all: readonly (readonly number[])[],
): { packed: PackedSets; indexes: Map<readonly number[], number> } {
  const positions = new Map<number, number>();
  for (const set of all) for (const id of set) positions.set(id, 0);
  const view = new DataView(new ArrayBuffer(ID_BYTES * positions.size));
  Float64Array.from(positions.keys()).sort().forEach((id, position) => {
    positions.set(id, position);
    view.setUint16(ID_BYTES * position, Math.floor(id / 2 ** 32));
    view.setUint32(ID_BYTES * position + 2, id % 2 ** 32);
  });
  const sets = [] as PackedSets["sets"][number][];
  const known = new Map<string, number>();
  const indexes = new Map(all.map((set) => {
    const packed = packSet(Uint32Array.from(set, (id) => positions.get(id)!), positions.size);
    const key = packed.bits?.toBase64() ?? `,${packed.gaps}`;
    if (!known.has(key)) known.set(key, sets.push(packed) - 1);
    return [set, known.get(key)!];
  }));
  return { packed: { ids: new Uint8Array(view.buffer), sets }, indexes };
}

function packSet(positions: Uint32Array, tableSize: number): PackedSets["sets"][number] {
  if (16 * positions.length < tableSize) {
    return { gaps: Array.from(positions.sort(), (at, index) => at - (positions[index - 1] ?? -1)) };
  }
  const bits = new Uint8Array(Math.ceil(tableSize / 8));
  for (const at of positions) bits[at >> 3]! |= 1 << (at & 7);
  return { bits };
}

/** The ids of each set. Raises `WireError`. */
export function unpackSets({ ids, sets }: PackedSets): number[][] {
  const view = new DataView(ids.buffer, ids.byteOffset, ids.length);
  const table = Array.from(
    { length: Math.floor(ids.length / ID_BYTES) },
    (_, at) => view.getUint16(ID_BYTES * at) * 2 ** 32 + view.getUint32(ID_BYTES * at + 2),
  );
  const malformed = () => new WireError("malformed", "the log of a receiver has a bad set");
  if (table.some((id, at) => id <= (table[at - 1] ?? 0))) throw malformed();
  return sets.map(({ bits, gaps = [] }) => {
    if (bits?.length === Math.ceil(table.length / 8)) {
      return table.filter((_, at) => bits[at >> 3]! & 1 << (at & 7));
    }
    let at = -1;
    return gaps.map((gap) => {
      at += gap;
      if (gap === 0 || at >= table.length) throw malformed();
      return table[at]!;
    });
  });
}
