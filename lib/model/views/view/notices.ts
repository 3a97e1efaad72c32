/**
 * Notices: what an operator should correct in the setup of members. They change no verdict, and raise no alert.
 * @module
 */
import { foldNames } from "../name_list.ts";

/** Something to correct in the setup of members. */
export interface NoticeRecord {
  /**
   * - `signatures_optional`: they need no signature, although other members do.
   * - `signatures_unknown`: they do not say whether they need one, although other members do.
   * - `keys_differ`: they trust other keys than most members.
   * - `key_skipped`: their file of trusted keys has a key of an unsupported type.
   * - `list_not_taken`: they cannot take a list of `gcheck keys trust`.
   * - `restart_needed`: a reload has not applied some of their settings.
   * - `not_accepted`: they do not accept the signature of a stored entry.
   * - `token_without_paths`: a `check` token was created without `-paths`. It names no members.
   * - `few_senders`: only they have a receiver, and they are fewer than three.
   * - `receiver_missing`: they lack the newest version of a receiver of `gcheck notify set`.
   * - `receiver_unused`: no member that is up uses a receiver of `gcheck notify set`. It names no members.
   * - `omitted`: they have further notices.
   */
  readonly type: string;
  readonly members: readonly string[];
  /** For `not_accepted`: `schedule`, `pause`, `token`, `secret`, `receiver`, `silence`, `maintenance`, `ack` or `accept`. */
  readonly kind?: string;
  /** The name or id of the entry, token or receiver. */
  readonly name?: string;
  readonly problem: string;
  readonly remedy: string;
}

/** One line for the terminal or the web UI. */
export function describeNotice({ problem, members, remedy }: NoticeRecord): string {
  if (members.length === 0) return `${problem}; ${remedy}`;
  return `${problem} (${members.length}): ${foldNames(members).join(", ")}; ${remedy}`;
}
