/**
 * Sets the owner and the group of everything below a directory.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { OpenEntry, Ownership } from "../../base/platform/folders.ts";
import { describeLoss } from "./extended_attributes.ts";
import { changing } from "./staging.ts";
import { deviceOf, type Directory, type OrderContext } from "./order_context.ts";

const SET_ID_BITS = 0o6000;

/**
 * Changes owners recursively, without following links or crossing into other file systems. A directory is
 * changed after its contents, so that its new owner cannot interfere with the walk.
 *
 * Resolves with messages about lost capabilities. If a file cannot be changed, the other files are still
 * changed, and the call rejects with `HostError` at the end.
 */
export async function setOwnersBelow(
  top: Directory,
  owner: Ownership,
  host: OrderContext,
): Promise<string[]> {
  const [losses, skipped]: [string[], string[]] = [[], []];
  const visit = async (directory: Directory) => {
    for (const name of directory.entry.names()) {
      using entry = directory.entry.open(name);
      if (entry === undefined || isMountPoint(entry, top.entry)) continue;
      const path = `${directory.path}/${name}`;
      const { type, mode, userId, groupId } = entry.status;
      if (type === "directory") await visit({ path, entry });
      if ((owner.userId ?? userId) === userId && (owner.groupId ?? groupId) === groupId) continue;
      try {
        if (type === "file" && mode & SET_ID_BITS) {
          throw new HostError(`${path} would lose its set-ID bits; give it a check with a "mode"`);
        }
        await host.requireOwnName({ directory, name, path, entry });
        changing(path, () => {
          const loss = type === "file" && describeLoss(path, entry.readExtended());
          entry.setOwner(owner);
          if (loss) losses.push(loss);
        });
      } catch (error) {
        if (!(error instanceof HostError)) throw error;
        skipped.push(error.message);
      }
    }
  };
  await visit(top);
  if (skipped.length === 0) return losses;
  const more = skipped.length > 1 ? [`${skipped.length - 1} more have kept their owner`] : [];
  throw new HostError([skipped[0], ...more, ...losses.slice(0, 5)].join("; "));
}

/** Only directories are compared: on an overlay, a file has the device of its layer. */
function isMountPoint(entry: OpenEntry, top: OpenEntry): boolean {
  const { status } = entry;
  return status.type === "directory" && deviceOf(status) !== deviceOf(top.status);
}
