# yaml-language-server: $schema=../../docs/checks.schema.json
# Monitors the disks, memory, load, units, clock and security updates of any host. It changes
# nothing, and contacts no other server. A failure is critical; the rest are warnings.
#
# It has no parameters. To change a threshold, edit your copy. Add it with "gcheck schedule add",
# because "gcheck deploy" rolls it back if a host already has one of these problems.
disks:
  type: disk
  all: true
  free: ">5%"
  inodes_free: ">5%"
  warn: { free: ">10%", inodes_free: ">10%" }
  description: A local disk is nearly full.

memory:
  type: memory
  available: ">5%"
  warn: { available: ">10%" }
  description: The kernel may soon kill a process to free memory.

# The load is divided by the number of cores.
load:
  type: load
  load15: "<4"
  warn: { load15: "<2" }
  description: Processes have been waiting for a CPU or a disk for 15 minutes.

units:
  type: failed_units
  only_if: { type: file_exists, path: /run/systemd/system }
  description: See "systemctl status UNIT". If it needs no fix, run "systemctl reset-failed UNIT".

# The kernel knows whether any NTP client keeps the clock right. A container has the clock of its
# machine, and an NTP client needs some minutes after a boot.
clock:
  type: command
  command: timedatectl show --property NTPSynchronized --value
  stdout: ["yes"]
  severity: warning
  only_if:
    - { type: file_exists, path: /run/systemd/system }
    - { type: file_exists, path: /run/systemd/container, absent: true }
    - { type: uptime, time: ">15m" }
  description: The clock is not synchronized. Install systemd-timesyncd or chrony.

# This check reads the package index, which it does not refresh.
security_updates:
  type: updates
  security: 0
  skip_unavailable: true
  severity: warning
  description: >-
    Install the updates with "gcheck patch". If the package index is too old, refresh it daily, as
    unattended-upgrades does.
