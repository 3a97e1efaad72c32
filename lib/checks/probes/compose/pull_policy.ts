/**
 * Finds a `pull_policy` that asks Compose to pull a tag again. No repair does that: the plan could not name the
 * containers that it replaces, and a rollback could not bring the old image back.
 * @module
 */

/** The policies that refresh an image which is present. */
const REFRESHING = /^(?:always|refresh|daily|weekly|every_\w+)$/;

/** Describes such a policy of a service, with the remedy; `undefined` if it has none, or an image that cannot move. */
export function describeIgnoredPull(
  name: string,
  { image, pull_policy: policy }: { readonly image?: unknown; readonly pull_policy?: unknown },
): string | undefined {
  if (typeof policy !== "string" || !REFRESHING.test(policy)) return undefined;
  if (typeof image === "string" && image.includes("@")) return undefined;
  return `${name} has "pull_policy: ${policy}", but a tag that is present is never pulled again; ` +
    "remove that, and give each release a new tag or a digest";
}
