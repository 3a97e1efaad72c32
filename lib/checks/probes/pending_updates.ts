/**
 * Asks the package manager of the host which updates are pending. It answers from the lists of
 * packages that it has: none is refreshed, so the answer is as old as they are.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { ProbeContext } from "../check_type.ts";
import { FIND_MANAGER } from "./package_managers.ts";
import { runScript } from "./programs.ts";
import { APK } from "./updates/apk.ts";
import { APT } from "./updates/apt.ts";
import { dnf } from "./updates/dnf.ts";
import type { UpdateManager } from "./updates/manager.ts";
import { PACMAN } from "./updates/pacman.ts";
import { ZYPPER } from "./updates/zypper.ts";

const MANAGERS: readonly UpdateManager[] = [APT, APK, PACMAN, ZYPPER, dnf("dnf"), dnf("yum")];

/** Prints the name of one of the `MANAGERS`, or nothing. */
const SCRIPT = `
  ${FIND_MANAGER}
  case $(manager) in
  dpkg) echo apt ;;
  apk) echo apk ;;
  pacman) echo pacman ;;
  *) for each in zypper dnf yum; do ! command -v $each >/dev/null || { echo $each; break; }; done ;;
  esac
`;

/** The program that installs updates on this host. Rejects with `HostError`. */
export async function updateManager(context: ProbeContext): Promise<UpdateManager> {
  const { stdout } = await runScript(SCRIPT, [], context);
  const found = MANAGERS.find(({ name }) => name === stdout.trim());
  if (found !== undefined) return found;
  throw new HostError(
    "this host has no package manager; expected apt, dnf, yum, zypper, apk or pacman",
  );
}
