#!/bin/sh
# Before the files are removed. Unless this is an upgrade, the argument is "remove" (dpkg) or 0 (rpm).
set -e

case $1 in
  remove | 0) ;;
  *) exit 0 ;;
esac

# A daemon that stops ends its actions, and so would end the package manager.
if grep -qs '/gossipcheck\.service$' /proc/self/cgroup; then
  echo "gossipcheck: the daemon runs this removal: remove the package by hand or in a detached action" >&2
  exit 1
fi

if [ -d /run/systemd/system ]; then
  systemctl stop gossipcheck.service || true
fi
if command -v systemctl >/dev/null; then
  systemctl --quiet --no-reload disable gossipcheck.service || true
fi
