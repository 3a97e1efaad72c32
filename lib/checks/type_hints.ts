/**
 * Hints for a check type that does not exist: the type that does the work of an Ansible module, a Salt
 * state or a Nagios plugin of that name, or else the type that was probably mistyped.
 * @module
 */
import { nearWord } from "../base/near_word.ts";
import { CHECK_TYPES } from "./registry.ts";

/** The types that users write. `invalid` only comes from Goss files. */
export const LISTED_TYPES: typeof CHECK_TYPES = CHECK_TYPES.filter(({ name }) =>
  name !== "invalid"
);

/**
 * Maps each piece of advice to the names that other tools use. Each word in double quotes is a check type.
 */
export const TYPE_SYNONYMS: Readonly<Record<string, readonly string[]>> = {
  '"file_equals" to manage the content of a file, or "file_exists" for its existence and permissions':
    ["file", "files"],
  '"file_exists" with filetype: directory, or "directory_equals" to copy a directory tree': [
    "directory",
    "dir",
    "folder",
  ],
  '"file_exists" with linked_to': ["link", "symlink"],
  '"file_exists"': ["stat"],
  '"file_equals" with template': ["template"],
  '"file_equals" with source, or "directory_equals" for a directory': ["copy"],
  '"file_equals" with a URL as its source': ["get_url", "download", "remote_file"],
  '"directory_equals"': ["synchronize", "sync", "rsync", "unarchive", "archive"],
  '"file_lines"': ["lineinfile", "blockinfile", "ini_file", "file_line", "line", "replace"],
  '"file_equals" for a file in /etc/cron.d': ["cron", "crontab"],
  '"file_equals" for the file of the repository': ["apt_repository", "yum_repository"],
  '"kernel_param"': ["sysctl"],
  '"package"': ["apt", "dnf", "yum", "zypper", "pkg", "packages"],
  '"service"': ["systemd", "systemd_service", "unit"],
  '"compose"': ["docker_compose", "docker_compose_v2"],
  '"user" with ssh_keys': ["authorized_key", "ssh_key", "ssh_authorized_key"],
  '"command" as the test, with an action that makes the change': ["shell", "exec", "cmd", "script"],
  '"process_running"': ["process", "procs"],
  '"http"': ["uri", "url", "https"],
  '"port" to connect, or "listening" for a local socket': ["tcp", "wait_for", "socket"],
  '"tls" for a server, or "cert_file" for a file': ["cert", "certificate", "ssl"],
  '"load"': ["cpu"],
  '"clock"': ["ntp", "time"],
  '"service" with restart_after; "restart_required" only finds outdated processes': ["restart"],
  '"reboot_required" to find out whether one is needed; the command gcheck reboot does it': [
    "reboot",
  ],
};

/** What to use in place of another tool's name, such as `ansible.posix.sysctl`; undefined if unknown. */
export function findTypeSynonym(name: string): string | undefined {
  const word = name.toLowerCase().replace(/^(?:ansible|community)\.\w+\./, "");
  if (LISTED_TYPES.some((type) => type.name === word)) return `use "${word}"`;
  const [advice] = Object.entries(TYPE_SYNONYMS).find(([, words]) => words.includes(word)) ?? [];
  return advice && `use ${advice}`;
}

/** The hint for an unknown type; undefined if no type is likely. */
export function suggestType(name: string): string | undefined {
  const nearest = nearWord(name, LISTED_TYPES.map((type) => type.name));
  return findTypeSynonym(name) ?? (nearest && `the nearest known type is "${nearest}"`);
}
