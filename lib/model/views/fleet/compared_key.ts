/**
 * How a summary names a check without its details.
 * @module
 */
import { weightOf } from "../../../base/rendezvous.ts";

/** The hash that replaces a check's name in a summary. It is part of the protocol between nodes. */
export function comparedKey(check: string): number {
  return weightOf("same", check) * 2 ** 32;
}
