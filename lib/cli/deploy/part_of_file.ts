/**
 * The flag `-only`, which plans or deploys some schedules of a fleet file.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { quote } from "../../base/quote.ts";
import { mayUseSecret } from "../../checks/secrets/named.ts";
import type { SettingsWith } from "../client_flags.ts";
import type { FleetFile } from "../commands/schedules/fleet_reader.ts";
import type { SecretChange } from "../commands/secrets/secret_plan.ts";

/** The selected schedules, with the secrets that they use. Raises `UsageError`. */
export function selectPart(
  file: FleetFile,
  { onlySchedules: only, prunes }: SettingsWith<"onlySchedules" | "prunes">,
): FleetFile {
  if (only === undefined) return file;
  if (prunes) {
    throw new UsageError("flag -only cannot be given with -prune, which needs the whole file");
  }
  const names = file.wanted.map(({ draft }) => draft.name);
  const unknown = only.find((name) => !names.includes(name));
  if (unknown !== undefined) {
    throw new UsageError(
      `flag -only: the file has no schedule ${quote(unknown)}: expected ${names.join(", ")}`,
    );
  }
  const { wanted = [], omitted } = Object.groupBy(
    file.wanted,
    ({ draft }) => only.includes(draft.name) ? "wanted" : "omitted",
  );
  const secrets = file.secrets?.filter(({ name }) =>
    wanted.some(({ draft }) => mayUseSecret(draft, name))
  );
  return { ...file, wanted, omitted, secrets, listsAllSchedules: false };
}

/** Raises `UsageError` if an omitted schedule would get a new value without a canary. */
export function requireSharers(
  { omitted = [] }: FleetFile,
  secrets: readonly SecretChange[],
): void {
  for (const { secret: { name } } of secrets.filter(({ change }) => change === "changed")) {
    const sharers = omitted.filter(({ draft }) => mayUseSecret(draft, name)).map((it) =>
      it.draft.name
    );
    if (sharers.length === 0) continue;
    throw new UsageError(
      `flag -only: secret ${name} changes, and is shared: add -only ${sharers.join()}; nothing was sent`,
    );
  }
}
