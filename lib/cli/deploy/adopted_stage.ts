/**
 * The stage that an unfinished command has left. Its members keep their version until their turn for the new one,
 * and return to it if that fails.
 * @module
 */
import type { NamedVersion } from "../../model/secret_versions.ts";
import type { Definition } from "../../operations/schedules/definition.ts";
import { diffDefinitions } from "../../operations/schedules/difference.ts";
import {
  type AssignedVersion,
  type KeptVersion,
  splitStage,
  type StagedVersion,
} from "../../operations/schedules/versions.ts";

/**
 * The stage as a new deployment takes it over. A repeated command continues the earlier one, so its failure rolls
 * back the changes of both. For any other, the present assignment is the one to return to.
 */
export function takeOverStage(
  { returned: _, ...stage }: StagedVersion,
  { isRepeat }: { readonly isRepeat: boolean },
): StagedVersion {
  if (isRepeat) return stage;
  const kept = stage.kept?.map(({ former: _, ...version }) => version);
  return { ...stage, kept, adopted: splitStage(stage).at(-1)!.nodes };
}

/** The members of a stage that was taken over, by the version that they had. */
export class AdoptedStage {
  /** The other versions, each with all members that had it. */
  #versions: readonly AssignedVersion[];
  #fixed: ReadonlySet<string>;

  /** The members that have the new version already. */
  readonly resumed: readonly string[];
  /** Those of them that keep it if the deployment fails. */
  readonly adopted: readonly string[];

  /** `definition` is the new version. */
  constructor(stage: StagedVersion | undefined, definition: Definition | undefined) {
    const { kept = [], adopted = [] } = stage ?? {};
    const all: KeptVersion[] = stage ? splitStage(stage) : [];
    const { same = [], others = [] } = Object.groupBy(
      all,
      (version) => isSame(version.definition, definition!) ? "same" : "others",
    );
    const waiting = new Set(kept.flatMap(({ nodes }) => nodes));
    this.resumed = same.flatMap(({ nodes }) => nodes);
    this.adopted = this.resumed.filter((node) => waiting.has(node) || adopted.includes(node));
    this.#versions = others.map(({ definition, nodes, former = [] }) => (
      { definition, nodes: [...nodes, ...former.filter((node) => this.resumed.includes(node))] }
    ));
    this.#fixed = new Set(kept.flatMap(({ nodes, fixed = nodes }) => fixed));
  }

  /** The members that had another version of an unfinished deployment. */
  get keepers(): string[] {
    return this.#versions.flatMap(({ nodes }) => nodes);
  }

  /** Those of them that must not lose it, because the current version fails there. */
  get fixed(): string[] {
    return this.keepers.filter((node) => this.#fixed.has(node));
  }

  /** The keepers whose version names one of these staged secrets. */
  listUsers(staged: readonly NamedVersion[]): string[] {
    const isStaged = ({ name, version }: NamedVersion) =>
      staged.some((it) => it.name === name && it.version === version);
    return this.#versions.flatMap(({ definition, nodes }) =>
      definition.secrets?.some(isStaged) ? nodes : []
    );
  }

  /** Whether a member is a keeper, and could do without its version. */
  mayRelease(node: string): boolean {
    return !this.#fixed.has(node) && this.#versions.some(({ nodes }) => nodes.includes(node));
  }

  /** Notes that the current version fails on these members. */
  noteFixed(nodes: readonly string[]): void {
    this.#fixed = this.#fixed.union(new Set(nodes));
  }

  /** Takes their earlier versions from these members. */
  release(released: readonly string[]): void {
    this.#versions = this.#versions.map(({ definition, nodes }) => (
      { definition, nodes: nodes.filter((node) => !released.includes(node)) }
    ));
  }

  /** The stage in which these members have the new version, and the other keepers their own. */
  makeStage(version: AssignedVersion): StagedVersion {
    const changed = new Set(version.nodes);
    const kept = this.#versions.filter(({ nodes }) => nodes.length > 0)
      .map(({ definition, nodes }) => ({
        definition,
        nodes: nodes.filter((node) => !changed.has(node)),
        former: nodes.filter((node) => changed.has(node)),
        fixed: nodes.filter((node) => this.#fixed.has(node)),
      }));
    const adopted = this.adopted.filter((node) => changed.has(node));
    return {
      definition: version.definition,
      nodes: [...kept.flatMap(({ nodes }) => nodes), ...version.nodes],
      ...kept.length > 0 && { kept },
      ...adopted.length > 0 && { adopted },
    };
  }
}

/** A version that names another value of a secret changes the members too, so they must wait for their turn. */
function isSame(one: Definition, other: Definition): boolean {
  const hasOtherSecret = one.secrets?.some(({ name, version }) =>
    other.secrets?.some((it) => it.name === name && it.version !== version)
  );
  return !hasOtherSecret && diffDefinitions(one, other).length === 0;
}
