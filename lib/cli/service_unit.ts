/**
 * The unit that `gcheck init` and `gcheck join` install on a host that has none, and the setting for
 * needrestart that they and the packages install.
 * @module
 */

/** This directory is created even if needrestart is not installed, since it may be installed later. */
export const NEEDRESTART_FOLDER = "/etc/needrestart/conf.d";
/** The path of the setting. */
export const NEEDRESTART_FILE = `${NEEDRESTART_FOLDER}/gossipcheck.conf`;
/** The content of the file. It must equal the file in the package, so that dpkg asks no question about it. */
export const NEEDRESTART_TEXT =
  `# A restart of gossipcheckd would end the upgrade that it runs. needrestart only lists it.
$nrconf{override_rc}{qr(^gossipcheck\\.service$)} = 0;
`;

/** The settings of `packaging/gossipcheck.service`, whose comments give the reasons. */
export const UNIT_TEXT = `[Unit]
Description=gossipcheck: checks and repairs on every machine of a cluster
Documentation=man:gossipcheckd(8)
Wants=network-online.target
After=network-online.target
StartLimitIntervalSec=0

[Service]
Type=notify
ExecStart=gossipcheckd
ExecReload=/bin/sh -c 'exec gossipcheckd -check-config >/dev/null'
ExecReload=/bin/sh -c 'kill -s HUP "$$MAINPID"'
User=root
StateDirectory=gossipcheck
StateDirectoryMode=0700
RuntimeDirectory=gossipcheck
Restart=always
RestartSec=2
RestartPreventExitStatus=5
WatchdogSec=60
WatchdogSignal=SIGKILL
LimitCORE=0:infinity
TimeoutStopSec=45
KillMode=process
OOMPolicy=continue
OOMScoreAdjust=-900
ExecStartPost=-/bin/sh -c '[ "$$(nice)" != 0 ] || { chrt -R -o -p 0 $$MAINPID && renice -n -5 -p $$MAINPID; } >/dev/null 2>&1'
KeyringMode=private
LockPersonality=yes

[Install]
WantedBy=multi-user.target
`;
