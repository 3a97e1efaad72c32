/** The replicated maps in which senders publish what each receiver has got. @module */

/** The notification logs. */
export const NOTIFY_LOGS = "notify_logs";
/** Their older format (`old_ledger.ts`). */
export const NOTIFY_LEDGERS = "notify_ledgers";
