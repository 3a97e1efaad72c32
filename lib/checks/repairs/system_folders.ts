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

/** Further directories of the distribution, into which many programs install files. */
const SHARED_FOLDERS = new RegExp(
  "^/(?:" + [
    "usr/(?:local/)?(?:etc|games|man(?:/.*)?)",
    "usr/(?:local/)?share/(?:applications|ca-certificates|doc|fonts|info|keyrings|licenses|misc|pixmaps)",
    "usr/(?:local/)?share/(?:bash-completion|dbus-1|fish|icons|locale|man|polkit-1|zsh)(?:/.*)?",
    "(?:usr/(?:local/)?)?lib(?:64)?/(?:[^/]+-linux-gnu\\w*|firmware|modules|pkgconfig|security)",
    "usr/(?:local/)?lib(?:64)?/python3[.\\d]*(?:/(?:dist|site)-packages)?",
    "(?:etc|(?:usr/(?:local/)?)?lib)/(?:systemd(?:/(?:system|user|network))?|udev(?:/rules\\.d)?)",
    "(?:etc|(?:usr/(?:local/)?)?lib)/(?:modprobe|modules-load|sysctl|sysusers|tmpfiles)\\.d",
    "etc/(?:alternatives|cron\\.\\w+|default|network|opt|security|skel|sysconfig|xdg)",
    "etc/(?:bash_completion|init|ld\\.so\\.conf|logrotate|pam|profile|rsyslog|sudoers|yum\\.repos)\\.d",
    "etc/(?:apt|dnf|dpkg|ssh|zypp)(?:/(?:[^/]+\\.d|keyrings))?",
    "etc/(?:ssl|pki(?:/tls)?)(?:/(?:certs|private))?",
    "var/(?:local|opt|spool/(?:cron(?:/crontabs)?|mail))",
  ].join("|") + ")$",
  "s",
);

/** Whether an absolute path without `.`, `..` and a last slash is a folder such as `/etc`. */
export function isSystemFolder(path: string): boolean {
  return SYSTEM_FOLDERS.test(path);
}

/**
 * Whether an existing directory keeps its owner and mode when a folder is copied over it from above. Whoever
 * owns `/usr/local/bin` or `/etc/cron.d` can run code as root.
 */
export function isSharedFolder(path: string): boolean {
  return isSystemFolder(path) || SHARED_FOLDERS.test(path);
}

/** Why nothing may be deleted in a folder; undefined if it may. */
export function refuseDeletion(path: string): string | undefined {
  if (!isSystemFolder(path)) return undefined;
  return `${path} is a system directory, in which nothing is deleted: name a directory in it`;
}
