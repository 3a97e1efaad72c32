#!/bin/sh
# After the files are removed. Only "purge" of dpkg deletes the state, the configuration and the keys.
set -e

case $1 in
  remove | 0)
    if [ -d /run/systemd/system ]; then
      systemctl daemon-reload || true
    fi
    ;;
  purge)
    for folder in /var/lib/gossipcheck /etc/gossipcheck; do
      [ -d "$folder" ] || continue
      # The folder itself may be a mount point, or a link to another disk.
      find "$folder/" -xdev -mindepth 1 -delete || true
      rm -d "$folder" 2>/dev/null || true
    done
    # "gcheck init" writes this unit on a host without the package. It would outlive its program.
    unit=/etc/systemd/system/gossipcheck.service
    if [ ! -L $unit ] && grep -qsx 'ExecStart=gossipcheckd' $unit; then
      rm -f $unit
      [ ! -d /run/systemd/system ] || systemctl daemon-reload || true
    fi
    ;;
esac
