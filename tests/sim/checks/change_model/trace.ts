/**
 * What the player records of a story. It is all that the checker knows.
 * @module
 */
import type { Disturbance, Part } from "./story.ts";

/** The version of each file, such as `conf-3-sick`. Its last word is its effect. */
export type Versions = Readonly<Record<Part, string>>;

/** The truth about the service of one member. */
export interface HostState {
  /** On its disk, also while that is not mounted. */
  readonly files: Versions;
  /** What the service has read; absent while it is down. */
  readonly loaded?: Versions | undefined;
  /** Whether its worker runs, its socket listens and its timer is armed, as far as it has those. */
  readonly hasCompanions: boolean;
}

/** A member is named by its host, whatever its daemon is called. */
export type Fact =
  & { readonly atMs: number }
  & (
    | { readonly type: "round" | "calm" | "retry" }
    | { readonly type: "wanted"; readonly files: Versions }
    | { readonly type: "host"; readonly node: string; readonly isByHand: boolean } & HostState
    | { readonly type: "crash"; readonly node: string }
    | { readonly type: "printed secrets"; readonly node: string }
    | {
      readonly type: "run";
      readonly node: string;
      readonly startMs: number;
      /** The checks of the service and its files that have not passed, with their reasons. */
      readonly failures: readonly string[];
    }
    | {
      readonly type: "health";
      readonly node: string;
      /** By `/healthz/shop` and `/readyz`. */
      readonly state: "healthy" | "unhealthy" | "drained" | "down";
    }
    | {
      readonly type: "disturbance";
      readonly node: string;
      readonly kind: Disturbance["kind"];
      /** `Infinity` while it lasts. */
      endMs: number;
    }
    | {
      readonly type: "alert";
      readonly subject: string;
      readonly state: string;
      readonly isCritical: boolean;
      /** If it reports a problem that is over: when that began. */
      readonly pastSinceMs?: number | undefined;
      /** The members that it names. */
      readonly nodes: readonly string[];
      readonly text: string;
    }
    | {
      readonly type: "text";
      /** `outsider`: all that a member outside the target has stored. */
      readonly place: "notification" | "log" | "reply" | "admin reply" | "outsider";
      readonly source: string;
      readonly text: string;
    }
  );

/** The facts of one type. */
export type FactOf<Type> = Extract<Fact, { readonly type: Type }>;

/** The interval of the schedule. */
export const EVERY_MS = 10_000;

/** Whether the service cannot run well with these files. */
export function isBad(files: Versions): boolean {
  return Object.values(files).some((version) => !version.endsWith("-fine"));
}

/** Whether one of the files has one of the effects. */
export function hasEffect(files: Versions | undefined, ...effects: string[]): boolean {
  return Object.values(files ?? {}).some((version) => effects.includes(version.split("-").at(-1)!));
}

/** The versions in one line, by which they are also compared. */
export function listVersions(files: Versions | undefined): string {
  return files ? `${files.conf} ${files.key} ${files.private} ${files.unit}` : "nothing";
}
