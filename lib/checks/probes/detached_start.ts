/**
 * Turns the fields of a `command` into the shell command and the inputs of `gcheck run -detach`.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { encodeUtf8 } from "../../base/utf8.ts";
import type { DetachedStart } from "../../base/platform/host.ts";
import type { FieldValues, ProbeContext } from "../probe_context.ts";
import { INPUT, readInputBytes, SCRIPT } from "./command_input.ts";
import { COMMAND_LINE, scriptCommand } from "./command_line.ts";

const FIELDS = ["command", "script", "stdin", "output"];

/** Fetches the input of a command. Rejects with `HostError`, also for a field that needs the daemon. */
export async function makeDetachedStart(
  fields: FieldValues,
  context: ProbeContext,
): Promise<DetachedStart> {
  const other = Object.keys(fields).find((field) => !FIELDS.includes(field));
  if (other !== undefined) throw new HostError(`a detached command cannot have ${other}`);
  const command = COMMAND_LINE.read(fields.command!);
  const script = fields.script === undefined ? undefined : SCRIPT.read(fields.script);
  const stdin = fields.stdin === undefined ? undefined : INPUT.read(fields.stdin);
  const stored = script === undefined ? undefined : scriptCommand(script, command);
  return {
    command: (stdin === undefined ? "" : "exec <&6 6<&-; ") +
      (stored === undefined ? command : `${stored.setup}(${stored.line}); exit`),
    environment: context.environment ?? {},
    inputs: {
      ...(stdin !== undefined && { 6: await readInputBytes(stdin, context) }),
      ...(script !== undefined && { 7: encodeUtf8(script) }),
    },
  };
}
