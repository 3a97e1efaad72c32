/**
 * Contexts that differ from that of the command in some parts.
 * @module
 */
import type { CommandContext } from "./context.ts";

/** A context with some parts replaced. Unlike a spread, it does not read `interrupted`. */
export function deriveContext(
  context: CommandContext,
  parts: Partial<CommandContext>,
): CommandContext {
  return Object.create(Object.getPrototypeOf(context), {
    ...Object.getOwnPropertyDescriptors(context),
    ...Object.getOwnPropertyDescriptors(parts),
  });
}
