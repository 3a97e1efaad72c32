/**
 * The interface of output formats: a format turns the events of a command into text. Each format is
 * one file in `outputs/` and one line in `outputs/registry.ts`.
 * @module
 */
import type { CheckResult } from "../batch/check.ts";
import type { BatchEnd, BatchLine, BatchState, MemberLine } from "./read_model.ts";
import type { Problem } from "../errors.ts";
import type { BatchReport } from "./batch_report.ts";
import type { NodeResults } from "./node_results.ts";

/** What a command shows, by type. */
export type OutputEvent =
  /** `check -no-wait`: the daemon accepted the batch. The only event of that command. */
  | {
    readonly type: "sent";
    readonly batchId: string;
    /** The members that were not alive: they may run it if they return. */
    readonly missing: readonly NodeResults[];
    /** Present if there are any. */
    readonly state?: BatchState;
  }
  /** A member reported. One event per member, before `report`; a second one after a provisional one. */
  | {
    readonly type: "answered";
    /** Absent for `local-check`. */
    readonly batchId?: string;
    readonly node: string;
    readonly results: readonly CheckResult[];
    /** Whether the member could not store its results. */
    readonly provisional?: boolean;
  }
  /** The batch is complete, or the wait for it ended. */
  | {
    readonly type: "report";
    readonly report: BatchReport;
    /** Whether to show passing outcomes too. */
    readonly showPassing: boolean;
    /** The command that shows later results; absent if all members reported. */
    readonly seeLater?: string;
    /** Whether it was a dry run, which starts no action. Default false. */
    readonly dryRun?: boolean;
  }
  /** `list-members`. */
  | {
    readonly type: "members";
    /** Sorted by name. */
    readonly members: readonly MemberLine[];
  }
  /** `facts`. */
  | {
    readonly type: "facts";
    /** Those that have said something of their machine, sorted by name. */
    readonly members: readonly MemberLine[];
  }
  /** `results` without an id. */
  | {
    readonly type: "batches";
    /** Newest first. */
    readonly batches: readonly BatchLine[];
    /** Now, in Unix milliseconds, for their ages. */
    readonly nowMs: number;
  }
  /** `cancel`: the daemon accepted the cancellation. */
  | {
    readonly type: "cancelled";
    readonly batchId: string;
    /** Why there was nothing to stop; absent if there was. */
    readonly ended?: BatchEnd;
    /** The node that has the results, and knows whether it had ended, if it is another one. */
    readonly origin?: string;
    /** The command that shows the results. */
    readonly seeLater: string;
  }
  /** `keygen`. */
  | {
    readonly type: "key_made";
    /** The file that holds the key; undefined if the key is to be printed. */
    readonly file: string | undefined;
    /** The content of a key file: a secret. */
    readonly text: string;
    /** The fingerprint of a cluster key. */
    readonly fingerprint?: string;
    /** For a signing key, its line for a file of `-trusted-keys`. */
    readonly trusted?: string;
  }
  /** `validate`. */
  | {
    readonly type: "validated";
    /** The values of `-file`, with `stdin` for `-`. */
    readonly file: string;
    /** The names of its checks; empty if it has errors. */
    readonly checks: readonly string[];
    readonly problems: readonly Problem[];
    /** The problems, each as one line for people. */
    readonly lines: readonly string[];
  };

/** Options of `OutputFormat.write`. */
export interface OutputOptions {
  /** Whether to use colors. */
  readonly color: boolean;
  /** Whether stdout is a terminal: long cells are cut there, and a hint says how to see all. */
  readonly terminal?: boolean;
  /** Whether to cut nothing, and to print the whole output of actions (`-v`). */
  readonly verbose?: boolean;
}

/** One output format of `gcheck`. */
export interface OutputFormat {
  /** Its name for `-output`. */
  readonly name: string;
  /** What it prints, in a few words, for help. */
  readonly summary: string;
  /** Formats an event as text that ends in a newline; empty if the event prints nothing. */
  write(event: OutputEvent, options: OutputOptions): string;
}
