/**
 * The system directories, in which a repair must not delete files or change owners recursively.
 * @module
 */

const SYSTEM_FOLDERS = new RegExp(
  "^/(?:" + [
    "|bin|boot|etc|home|lib(?:x?32|64)?|media|mnt|opt|root|run|sbin|srv|tmp|usr|var",
    "(?:dev|proc|sys)(?:/.*)?",
    "usr/(?:local|(?:local/)?(?:s?bin|include|lib(?:x?32|64|exec)?|share|src))",
    "var/(?:backups|cache|lib|lock|log|mail|run|spool|tmp)",
    "var/lib/(?:dpkg|rpm)|(?:etc|lib|usr/lib)/systemd(?:/system)?",
  ].join("|") + ")$",
  "s",
);

/** Whether an absolute path without `.`, `..` and a last slash is a folder such as `/etc`. */
export function isSystemFolder(path: string): boolean {
  return SYSTEM_FOLDERS.test(path);
}

/** Why nothing may be deleted in a folder; undefined if it may. */
export function refuseDeletion(path: string): string | undefined {
  if (!isSystemFolder(path)) return undefined;
  return `${path} is a system directory, in which nothing is deleted: name a directory in it`;
}
