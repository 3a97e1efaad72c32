/**
 * The message about a member that no other member can reach, for the log, errors and lists.
 * @module
 */
import { formatAddress } from "../base/address.ts";
import type { Address } from "../base/platform/runtime.ts";

/** Says that no member reaches `who`, and what to do. If there is no address, `who` names several members. */
export function unreachableText(who: string, address: Address | undefined): string {
  const where = address ? `its published address ${formatAddress(address)}` : "their addresses";
  return `no member reaches ${who} at ${where}, so schedules, status and results do not get ` +
    "there: open that port for TCP and UDP, or behind NAT forward it and give -advertise the " +
    "public address";
}
