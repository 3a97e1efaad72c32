/**
 * The releases that this version must stay compatible with. A new release is one more line,
 * and a run of `record.ts`.
 * @module
 */

/** A release, and the commit that it was built from. */
export interface Release {
  /** Its version; the first release had none of its own. */
  readonly version: string;
  readonly commit: string;
}

/** All releases, oldest first. Clusters and clients are tested with the last one. */
export const RELEASES: readonly Release[] = [
  { version: "07511d8", commit: "07511d8576dc233c18c9b70c80237c8d548a9334" },
  { version: "0.1.0", commit: "fa1ded030f9cd1c0b02155e64c224c3717c5c5f9" },
  { version: "0.2.0", commit: "379293e7f74da5e74d324fb936af05261c25f8e2" },
  { version: "0.3.0", commit: "4c63e9fa72f9d26eedd4747f048bfc5bab94d9a1" },
  { version: "0.4.0", commit: "9d0104e2165dde79cbce0db964eda9a5d4bd78d3" },
  { version: "0.5.0", commit: "9282bced944549aaa3a10f14875ecce48696ec1d" },
  { version: "0.6.0", commit: "9aa3faf19af9a61a54f3d4d86c9e16177361b60c" },
  { version: "0.7.0", commit: "2f71c1ba089c5ec02498cc8f51e4651f17f4672f" },
  { version: "0.8.0", commit: "3edf813711a1d78966a3eaf8fc890cc779315c02" },
  { version: "0.9.0", commit: "013b91454f00f55e6121b4c7cc95eaa7c109df4a" },
  { version: "0.10.0", commit: "988f92d03e3d0634e6e951baa831d7074bac0e50" },
  { version: "0.11.0", commit: "54c4f9210882f41165c2e3c2c5e1bef72ce91ff2" },
  { version: "0.12.0", commit: "7f887ce89cb201f6e4b7ed0ab8153b26e7d518e9" },
  { version: "0.13.0", commit: "f61b03d719971688c29adc7fc294621ee7864e6f" },
  { version: "0.14.0", commit: "65927a725eed94e87bcb2e3aab01346d75a6494e" },
];

/** Those of the releases that must work in one cluster with this version: the last one. */
export function inMixedClusters(releases: readonly Release[]): readonly Release[] {
  return releases.filter((release) => release === RELEASES.at(-1));
}

/** Those of the releases that are tested only by their records (`records.ts`): all but the last one. */
export function beforeLast(releases: readonly Release[]): readonly Release[] {
  return releases.filter((release) => release !== RELEASES.at(-1));
}

/** The releases from this version on. */
export function releasesSince(first: string): readonly Release[] {
  return RELEASES.slice(RELEASES.findIndex(({ version }) => version === first));
}

/** The release of this version, as a list. */
export function onlyRelease(version: string): readonly Release[] {
  return RELEASES.filter((release) => release.version === version);
}
