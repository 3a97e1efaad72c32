/**
 * Rendezvous (highest random weight) hashing: nodes choose the same members for a key without
 * talking to each other, and a member that joins or fails changes the order of no others.
 * @module
 */

/** Ranks names for a key and returns the first `count`. The ranks are part of the node protocol. */
export function rendezvous(key: string, names: Iterable<string>, count = Infinity): string[] {
  return Array.from(names, (name) => ({ name, weight: weightOf(key, name) }))
    .sort((a, b) => b.weight - a.weight || (a.name < b.name ? -1 : 1))
    .slice(0, count).map(({ name }) => name);
}

/** The weight of a name for a key, uniform in [0, 1): FNV-1a with the finalizer of MurmurHash3. */
export function weightOf(key: string, name: string): number {
  const text = `${key}\0${name}`;
  let hash = 0x811c9dc5;
  for (let index = 0; index < text.length; index++) {
    hash = Math.imul(hash ^ text.charCodeAt(index), 0x01000193);
  }
  hash = Math.imul(hash ^ hash >>> 16, 0x85ebca6b);
  hash = Math.imul(hash ^ hash >>> 13, 0xc2b2ae35);
  return ((hash ^ hash >>> 16) >>> 0) / 2 ** 32;
}
