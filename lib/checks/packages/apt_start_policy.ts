/**
 * The shell functions that keep Debian packages from starting their services (`start_services: false`).
 * @module
 */

/** `invoke-rc.d` and `deb-systemd-invoke` ask this program before they act. Its path cannot be configured. */
const POLICY = "/usr/sbin/policy-rc.d";

/** Where the host's own policy is kept meanwhile. */
const SAVED = `${POLICY}.before-gossipcheck`;

/** Set for the transaction. Its value lists the packages that are removed, whose services must still stop. */
const VARIABLE = "GOSSIPCHECK_NO_START";

/** Lists the packages that must not start although others may. */
const NAMED = "GOSSIPCHECK_NO_START_OF";

/**
 * Defines `set_start_policy`, which acts only if `$no_start` or `$unstarted` is set, and `restore_start_policy`.
 *
 * The policy binds only the processes that have the variable, and passes all others on to the host's own. So it does
 * no harm if the host goes down before the restore, which the next transaction then makes.
 */
export const APT_START_POLICY: string = `
  restore_start_policy() {
    ! grep -qs ${VARIABLE} ${POLICY} || rm -f ${POLICY}
    [ -e ${POLICY} ] || { [ ! -e ${SAVED} ] && [ ! -L ${SAVED} ]; } || mv ${SAVED} ${POLICY}
  }
  set_start_policy() {
    restore_start_policy
    [ -n "$no_start$unstarted" ] || return 0
    printf '%s\\n' '#!/bin/sh' '# Written by gossipcheck for one installation.' \\
      'case \${${VARIABLE}-} in "" | *" $DPKG_MAINTSCRIPT_PACKAGE"[\\ :]*) ;; *) exit 101 ;; esac' \\
      'case \${${NAMED}-} in *" $DPKG_MAINTSCRIPT_PACKAGE"[\\ :]*) exit 101 ;; esac' \\
      '[ ! -x ${SAVED} ] || exec ${SAVED} "$@"' >"$work/policy"
    { [ ! -e ${POLICY} ] && [ ! -L ${POLICY} ]; } || step mv ${POLICY} ${SAVED} || return
    step install -m 755 "$work/policy" ${POLICY} || { restore_start_policy; return 1; }
    export ${VARIABLE}="\${no_start:+$removals }" ${NAMED}="$unstarted "
  }
`;
