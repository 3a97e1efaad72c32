/**
 * Contexts that differ from that of the command in some parts.
 * @module
 */
import type { CommandContext } from "./context.ts";
import type { CommonSettings } from "../client_flags.ts";

/** A context with some parts replaced. Unlike a spread, it does not read `interrupted`. */
export function deriveContext<Settings extends CommonSettings>(
  context: CommandContext,
  parts: Partial<CommandContext<Settings>> & { readonly settings: Settings },
): CommandContext<Settings>;
/** As above, with the same settings. */
export function deriveContext<Context extends CommandContext>(
  context: Context,
  parts: Partial<Omit<CommandContext, "settings">>,
): Context;
export function deriveContext(
  context: CommandContext,
  parts: Partial<CommandContext>,
): CommandContext {
  return Object.create(Object.getPrototypeOf(context), {
    ...Object.getOwnPropertyDescriptors(context),
    ...Object.getOwnPropertyDescriptors(parts),
  });
}
