/**
 * The host on which the judge of differences runs its roles: packages with dependencies, conflicts and
 * providers, services that require each other, and a needrestart that restarts by itself.
 * @module
 */
import { USE_RPM } from "../container_checks.ts";
import { MAKE_DEBS } from "../packages.ts";

/** A package manager that repairs. */
export type Tool = "apt" | "dnf" | "zypper";

/** Each has the file /etc/NAME.conf. A relation is spelled as for rpm. */
const PACKAGES: readonly (readonly [name: string, version: number, ...relations: string[]])[] = [
  ["lib", 1],
  ["lib", 2],
  ["lib", 3],
  ["app", 1, "Requires: lib >= 3, data", "Recommends: docs"],
  ["data", 1],
  ["docs", 1],
  ["legacy", 1, "Requires: lib = 1-1"],
  ["mail-a", 1, "Provides: mailer", "Conflicts: mailer"],
  ["mail-b", 1, "Provides: mailer", "Conflicts: mailer"],
  ["reports", 1, "Requires: mailer"],
  ["tools", 1],
  ["new-tools", 1, "Obsoletes: tools"],
  ["broken", 1, "Requires: nothing"],
  ["editor", 1],
  ["editor", 2],
];

const INSTALLED = ["lib-2", "mail-a-1", "reports-1", "tools-1", "editor-1"];

/** `shop` requires `db`. Each runs /usr/sbin/NAMEd. */
export const SERVICES = ["db", "shop", "cache", "queue"];

/** The service that the host's needrestart spares. */
export const SPARED = "queue";

function makeDebs(): string {
  const lines = PACKAGES.map(([name, version, ...relations]) => {
    const fields = relations.map((each) =>
      each.replace("Requires", "Depends").replace("Obsoletes", "Conflicts")
        .replace(/ (>?=) ([\d-]+)/, " ($1 $2)")
    );
    return `mkdir -p /packages/${name}/DEBIAN /packages/${name}/etc
      echo ${version} >/packages/${name}/etc/${name}.conf
      echo /etc/${name}.conf >/packages/${name}/DEBIAN/conffiles
      make_deb ${name} ${version}-1 ${fields.map((each) => `'${each}'`).join(" ")}
      mv /repository/${name}.deb /repository/${name}-${version}.deb`;
  });
  return `${MAKE_DEBS} ${lines.join("\n")}
    publish; echo 'deb [trusted=yes] file:/repository ./' >/etc/apt/sources.list
    dpkg -i ${INSTALLED.map((each) => `/repository/${each}.deb`).join(" ")}
    apt-get update`;
}

function makeRpms(tool: Tool): string {
  const lines = PACKAGES.map((
    [name, version, ...relations],
  ) => `printf '%s\\n' 'Name: ${name}' 'Version: ${version}' 'Release: 1' 'Summary: x' 'License: MIT' \\
      ${relations.map((each) => `'${each}'`).join(" ")} %description x %install \\
      'mkdir -p %{buildroot}/etc; echo ${version} >%{buildroot}/etc/${name}.conf' \\
      %files '%config(noreplace) /etc/${name}.conf' >/tmp/spec
    rpmbuild -bb --quiet --target noarch --define '_rpmdir /repos' \\
      --define '__spec_install_post %nil' --define '__check_files %nil' /tmp/spec`);
  return `${USE_RPM} echo '%_pkgverify_level digest' >/etc/rpm/macros.verify
    mkdir -p /repos /etc/yum.repos.d /etc/zypp/repos.d /etc/dnf/vars; echo 1 >/etc/dnf/vars/releasever
    ${lines.join("\n")}
    createrepo_c -q /repos
    printf '%s\\n' '[local]' name=local baseurl=file:///repos gpgcheck=0 enabled=1 |
      tee /etc/yum.repos.d/local.repo >/etc/zypp/repos.d/local.repo
    rpm -i ${INSTALLED.map((each) => `/repos/noarch/${each}-1.noarch.rpm`).join(" ")}
    ${tool === "dnf" ? "rm -f /usr/bin/zypper; dnf -q -y makecache" : "zypper -q -n refresh"}`;
}

/** Shell commands that install some of the packages, and offer all of them. */
export function setUpPackages(tool: Tool): string {
  return tool === "apt" ? makeDebs() : makeRpms(tool);
}

/** Shell commands that start the services, in a container with systemd. */
export const SET_UP_SERVICES = `
  for name in ${SERVICES.join(" ")}; do
    cp /usr/bin/sleep /usr/sbin/\${name}d
    printf '%s\\n' '[Unit]' $([ $name != shop ] || echo Requires=db.service) StartLimitIntervalSec=0 \\
      '[Service]' "ExecStart=/usr/sbin/\${name}d 1d" '[Install]' WantedBy=multi-user.target \\
      >/etc/systemd/system/$name.service
  done
  systemctl daemon-reload; systemctl enable --now ${SERVICES.join(" ")}
  mkdir -p /etc/needrestart; cd /etc/needrestart
  printf '%s\\n' '$nrconf{restart} = "a";' '$nrconf{override_rc}{qr(^${SPARED})} = 0;' >>needrestart.conf
`;

/** Shell commands that replace the programs of services, as an update does. */
export function replaceCode(services: readonly string[]): string {
  return services.map((name) =>
    `cp /usr/bin/sleep /usr/sbin/new; mv /usr/sbin/new /usr/sbin/${name}d`
  )
    .join("\n");
}
