/**
 * The package managers, and which of them a host has. To add one: a module, and its name here.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { ProbeContext } from "../check_type.ts";
import { FIND_MANAGER } from "../probes/package_managers.ts";
import { runScript } from "../probes/programs.ts";
import { APK } from "./apk.ts";
import { APT } from "./apt.ts";
import { DNF, YUM } from "./dnf.ts";
import type { PackageManager } from "./manager.ts";
import { PACMAN } from "./pacman.ts";
import { ZYPPER } from "./zypper.ts";

/** All package managers. */
export const MANAGERS: readonly PackageManager[] = [APT, APK, PACMAN, ZYPPER, DNF, YUM];

/** A shell function that prints the name of one of the `MANAGERS`, or nothing. */
export const FIND_UPDATE_MANAGER: string = `
  ${FIND_MANAGER}
  update_manager() {
    case $(manager) in
    dpkg) echo apt ;;
    apk) echo apk ;;
    pacman) echo pacman ;;
    *) for each in zypper dnf yum; do ! command -v $each >/dev/null || { echo $each; break; }; done ;;
    esac
  }
`;

/** The program that installs packages on this host. Rejects with `HostError`. */
export async function packageManager(context: ProbeContext): Promise<PackageManager> {
  const { stdout } = await runScript(`${FIND_UPDATE_MANAGER} update_manager`, [], context);
  const found = MANAGERS.find(({ name }) => name === stdout.trim());
  if (found !== undefined) return found;
  throw new HostError(
    "this host has no package manager; expected apt, dnf, yum, zypper, apk or pacman",
  );
}
