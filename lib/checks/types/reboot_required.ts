/**
 * Check type `reboot_required`: whether an update waits for a reboot of the machine.
 * @module
 */
import { type CheckType, defineCheckType, type ProbeContext, withDefault } from "../check_type.ts";
import { BOOLEAN } from "../fields/kinds.ts";
import { FIND_MANAGER } from "../probes/package_managers.ts";
import { pendingKernel } from "../probes/kernels.ts";
import { nonBlankLines, programError, runScript } from "../probes/programs.ts";
import { describeStale, findStaleUnits } from "../probes/stale_code.ts";

/** Exit codes of the script. It exits with 0 if no reboot is required. */
const REQUIRED = 3;
const ASK_KERNELS = 4;

/**
 * Asks the distribution whether a reboot is required, and prints the updates that require it.
 *
 * - Debian and SUSE create a flag file.
 * - NixOS has links to the booted system and the current system.
 * - Red Hat's `needs-restarting` knows only rpm packages, and also exits with 1 if it crashes.
 * - dnf 5 asks for file lists, which a refresh does not download, but it works without them.
 * - In a container, the installed kernels are ignored, since they are never booted.
 */
const SCRIPT = `
  ${FIND_MANAGER}
  if [ -e /run/reboot-required ] || [ -e /run/reboot-needed ]; then
    [ ! -e /run/reboot-required.pkgs ] || sort -u /run/reboot-required.pkgs
    exit ${REQUIRED}
  fi
  if [ -e /run/booted-system/kernel ]; then
    for part in kernel initrd kernel-modules; do
      booted=/run/booted-system/$part
      [ ! -e $booted ] || [ $booted -ef /run/current-system/$part ] || { echo $part; exit ${REQUIRED}; }
    done
    exit 0
  fi
  manager=$(manager) ask=
  if command -v needs-restarting >/dev/null; then ask=needs-restarting
  elif [ "$manager" = rpm ] && command -v dnf >/dev/null; then 
    ask='dnf -C --setopt=*.skip_if_unavailable=1 needs-restarting'
  fi
  if [ -n "$ask" ]; then
    answer=$(set -f; $ask -r 2>&1)
    case $?:$answer in
    0:*) [ "$manager" != rpm ] || exit 0 ;;
    1:*'Reboot is required'* | 1:*'Reboot is suggested'*)
      echo "$answer" | sed -n 's/^  \\* //p; s/^  \\([^ ]*\\) -> .*/\\1/p'
      exit ${REQUIRED}
      ;;
    *'No such command'* | *'Unknown argument'*) ;;
    *) echo "$answer" >&2; exit 1 ;;
    esac
  fi
  for mark in systemd/container host/container-manager .containerenv; do
    [ ! -e /run/$mark ] || exit 0
  done
  exit ${ASK_KERNELS}
`;

/** The definition of `reboot_required`. */
export const REBOOT_REQUIRED: CheckType = defineCheckType({
  name: "reboot_required",
  summary: "Passes if no update requires a reboot. The check reads /run/reboot-required and " +
    "/run/reboot-needed, runs `needs-restarting`, and then compares the running kernel " +
    "with the kernels of the same flavour in /boot.",
  fields: {
    required: withDefault(BOOLEAN, {
      summary:
        "If true, the check is inverted: it passes if a reboot is required. Use this in an " +
        "`only_if` condition.",
      default: false,
    }),
    services: withDefault(BOOLEAN, {
      summary:
        "If true, the check also looks for services that still run old code after an update " +
        "and cannot be restarted safely, such as dbus or a container runtime. Such a " +
        "service then requires a reboot. These are the services that `restart_required` " +
        "never restarts.",
      default: false,
    }),
  },
  readsFiles: () => false,
  runs: { program: "own" },
  comparedWith: {
    tools: ["needs-restarting of dnf 4.14 and 5.4, and of zypper 1.14", "needrestart 3.6"],
    notTried: ["real kernels other than Debian's", "NixOS itself"],
  },
  reboots: ({ required }) => required === true ? undefined : { force: false, inhibitors: false },
  example: {},
  async probe({ required, services }, context) {
    const causes = await causesOfReboot(context) ??
      (services ? await servicesToReboot(context) : undefined);
    if (required === (causes !== undefined)) return { status: "pass" };
    if (causes === undefined) return { status: "fail", reason: "no reboot is required" };
    return { status: "fail", reason: `a reboot is required${causes && ` by ${causes}`}` };
  },
});

/** The units with replaced code that are never restarted; `undefined` if there are none. */
async function servicesToReboot(context: ProbeContext): Promise<string | undefined> {
  const units = (await findStaleUnits(context)).filter(({ needsReboot }) => needsReboot);
  return units.length === 0 ? undefined : describeStale(units);
}

/** What requires a reboot, as far as it is known; `undefined` if nothing does. */
async function causesOfReboot(context: ProbeContext): Promise<string | undefined> {
  const output = await runScript(SCRIPT, [], context);
  if (output.code === 0) return undefined;
  if (output.code === REQUIRED) return nonBlankLines(output.stdout).join(", ");
  if (output.code === ASK_KERNELS) return await pendingKernel(context);
  throw programError("needs-restarting does not say whether a reboot is required", output);
}
