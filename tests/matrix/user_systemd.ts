/**
 * The systemd of a user in a test's container, which has no login sessions.
 * @module
 */
import { writeFile } from "../support/hosts/docker_host.ts";

const UID = 1500;

/** The command that controls it. */
export const USER_SYSTEMCTL = `setpriv --reuid ${UID} --regid ${UID} --clear-groups ` +
  `env XDG_RUNTIME_DIR=/run/user/${UID} systemctl --user`;

/** A script that creates the user, and starts or restarts that systemd. */
export function startUserSystemd(verb: "start" | "restart"): string {
  const runtime = "[Service]\nPAMName=\nEnvironment=XDG_RUNTIME_DIR=/run/user/%i\n";
  return writeFile("/etc/systemd/system/user@.service.d/runtime.conf", runtime) +
    `id app || useradd -m -U -u ${UID} app; systemctl daemon-reload; systemctl ${verb} user@${UID}`;
}
