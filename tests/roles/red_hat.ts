/**
 * Makes a container of `rolesRoot` a stand-in for Red Hat: the real dnf and rpm, and the real programs of
 * Debian in packages with the names, units and habits of Red Hat. No service starts at its installation,
 * and sshd gets its host keys only at its first start.
 * @module
 */
import { USE_RPM } from "../support/hosts/container_checks.ts";

/** Shell commands, to run before the daemon starts. */
export const BECOME_RED_HAT = `
  # unpack PACKAGE DEB...: puts the files of Debian's packages into the folder of an rpm.
  unpack() {
    mkdir -p /build/$1/usr/lib && cd /build/$1 && ln -s usr/lib lib && shift
    for deb; do dpkg-deb --fsys-tarfile /opt/debs/"$deb"_*.deb | tar x --keep-directory-symlink; done
    rm -rf lib usr/share/doc usr/share/man usr/share/locale etc/init.d
  }
  # pack PACKAGE SCRIPT [PROVIDED]: the script runs after the installation.
  pack() {
    printf '%s\\n' "Name: $1" 'Version: 1' 'Release: 1' 'Summary: x' 'License: MIT' 'AutoReqProv: no' \\
      \${3:+"Provides: $3"} %description x %install "cp -a /build/$1/. %{buildroot}" %post "$2" %files >/tmp/spec
    find . -mindepth 1 \\( ! -type d -o -empty \\) -printf '"/%P"\\n' >>/tmp/spec
    rpmbuild -bb --quiet --define '_rpmdir /repos' --define '__spec_install_post %nil' \\
      --define '_binary_payload w0.ufdio' --define '_build_id_links none' /tmp/spec
  }

  unpack nginx nginx nginx-common
  rm -r etc/nginx/sites-*
  sed -i 's/^user .*/user nginx;/; /sites-enabled/d' etc/nginx/nginx.conf
  sed -i 's|include /etc/nginx/conf.d/.*|& server { listen 80; listen [::]:80; server_name _; }|' etc/nginx/nginx.conf
  printf '%s\\n' '[Service]' Type=forking PIDFile=/run/nginx.pid 'ExecStartPre=/usr/bin/rm -f /run/nginx.pid' \\
    'ExecStartPre=/usr/sbin/nginx -t' ExecStart=/usr/sbin/nginx 'ExecReload=/usr/sbin/nginx -s reload' \\
    KillSignal=SIGQUIT TimeoutStopSec=5 KillMode=mixed PrivateTmp=true \\
    '[Install]' WantedBy=multi-user.target >usr/lib/systemd/system/nginx.service
  pack nginx 'useradd --system nginx'

  unpack openssh-server openssh-server openssh-sftp-server libwrap0
  mv usr/lib/systemd/system/ssh.service usr/lib/systemd/system/sshd.service
  sed -i '/^Alias=/d; s|^ExecStartPre=.*|ExecStartPre=/usr/bin/ssh-keygen -A|' usr/lib/systemd/system/sshd.service
  sed -i 's/^Restart=.*/&\\nRestartSec=42s/' usr/lib/systemd/system/sshd.service
  rm usr/lib/systemd/system/ssh.socket
  cp usr/share/openssh/sshd_config etc/ssh
  pack openssh-server 'useradd --system sshd'

  unpack nftables $(cd /opt/debs; ls | grep -E '^(nftables|libnft|libjansson)' | cut -d _ -f 1 | uniq)
  rm etc/nftables.conf; install -D /dev/null etc/sysconfig/nftables.conf
  printf '%s\\n' '[Unit]' Wants=network-pre.target Before=network-pre.target '[Service]' Type=oneshot \\
    ProtectSystem=full RemainAfterExit=yes 'ExecStart=/sbin/nft -f /etc/sysconfig/nftables.conf' \\
    "ExecReload=/sbin/nft 'flush ruleset; include \\"/etc/sysconfig/nftables.conf\\";'" \\
    'ExecStop=/sbin/nft flush ruleset' '[Install]' WantedBy=multi-user.target >usr/lib/systemd/system/nftables.service
  pack nftables :

  # A test that needs these programs has them from Debian.
  for name in openssh-clients git podman; do
    mkdir -p /build/$name/usr/share/$name-rpm && cd /build/$name
    pack $name :
  done

  unpack sudo sudo
  pack sudo 'chmod 0440 /etc/sudoers /etc/sudoers.d/*'

  mkdir -p /build/release/etc && cd /build/release
  printf '%s\\n' ID=rocky 'ID_LIKE="rhel centos fedora"' VERSION_ID=9.4 >etc/os-release
  pack release : /bin/sh

  ${USE_RPM}
  rm /usr/bin/apt-get /etc/os-release
  echo '%_pkgverify_level digest' >/etc/rpm/macros.verify
  rpm -i /repos/*/release-*.rpm
  createrepo_c -q /repos
  mkdir -p /etc/yum.repos.d /etc/dnf/vars && echo 9 >/etc/dnf/vars/releasever
  printf '%s\\n' '[local]' name=local baseurl=file:///repos gpgcheck=0 >/etc/yum.repos.d/local.repo
`;
