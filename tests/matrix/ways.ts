/**
 * The ways in which a team installs a release of a small web service. Each way has its own name and port, so that
 * several share a host.
 * @module
 */
import { makeImage, writeFile } from "../support/hosts/docker_host.ts";
import { startUserSystemd, USER_SYSTEMCTL } from "./user_systemd.ts";

/** One release of the service. */
export interface Release {
  /** A number, which rises. */
  readonly version: number;
  /** Shell code that serves on `$port`. */
  readonly program: string;
  /** A command that ends the installation. */
  readonly hook: string;
}

/** One way, for the service of a name on a port. */
export interface Way {
  /** Shell commands that put a release where each host can get it. */
  publish(release: Release): string;
  /** The checks that install it. The last one is named `release`. */
  checks(release: Release): Record<string, object>;
}

const managed = (path: string, content: string) => (
  { type: "file_equals", path, content, mode: "0644", repair: true }
);

const describeUnit = (program: string) =>
  `[Service]\nExecStart=/bin/sh ${program}\nRestart=on-failure\nRestartSec=1\n`;

function writeUnit(name: string, program: string): string {
  const unit = describeUnit(program);
  return `${writeFile(`/etc/systemd/system/${name}.service`, unit)}systemctl daemon-reload\n`;
}

const restart = (name: string) => `systemctl reset-failed ${name}; systemctl restart ${name}`;

/** The containers note their starts in the same folder as the services. */
function composeFile(
  name: string,
  port: number,
  release: Release,
  { migrates = false } = {},
): string {
  const common = { image: `${name}:${release.version}`, volumes: ["/var/tmp/seen:/var/tmp/seen"] };
  const web = { ...common, restart: "always", stop_grace_period: "1s", ports: [`${port}:${port}`] };
  if (!migrates) return JSON.stringify({ services: { web } });
  // A container cannot make the noise of a hook on the host.
  const migrate = {
    ...common,
    command: ["sh", "-c", release.hook.includes("false") ? release.hook : "true"],
  };
  const depends_on = { migrate: { condition: "service_completed_successfully" } };
  return JSON.stringify({ services: { migrate, web: { ...web, depends_on } } });
}

const image = (name: string, { version, program }: Release) =>
  makeImage(`${name}:${version}`, { before: program });

/** The ways by their names. */
export const WAYS: Record<string, (name: string, port: number) => Way> = {
  "restart-after": (name) => ({
    publish: () => writeUnit(name, `/srv/${name}/app`),
    checks: ({ version, program, hook }) => ({
      app: managed(`/srv/${name}/app`, program),
      schema: {
        ...{ type: "command", command: `grep -qx ${version} /srv/${name}/schema`, after: "app" },
        action: `echo ${version} >/srv/${name}/schema && ${hook}`,
      },
      release: {
        type: "service",
        name,
        running: true,
        repair: true,
        restart_after: ["app", "schema"],
        recheck: "5s",
      },
    }),
  }),
  "file-action": (name) => ({
    publish: () => writeUnit(name, `/srv/${name}/app`),
    checks: ({ program, hook }) => ({
      release: { ...managed(`/srv/${name}/app`, program), action: `${restart(name)} && ${hook}` },
    }),
  }),
  script: (name) => ({
    publish: ({ version, program, hook }) =>
      writeUnit(name, `/srv/${name}/app`) + writeFile(
        `/releases/${name}/${version}/install`,
        `${writeFile(`/srv/${name}/app`, program)}echo ${version} >/srv/${name}/version\n` +
          `${restart(name)} && ${hook}\n`,
      ),
    checks: ({ version }) => ({
      release: {
        ...{ type: "command", command: `grep -qx ${version} /srv/${name}/version` },
        action: `sh /releases/${name}/${version}/install`,
      },
    }),
  }),
  git: (name) => ({
    publish: ({ version, program }) =>
      writeUnit(name, `/srv/${name}/app`) + writeFile(`/releases/${name}/app`, program) + `
        git init -q /srv/${name}; cd /releases/${name}; git init -q; git add app
        git -c user.name=test -c user.email=test@example.com commit -qm release; git tag v${version}`,
    checks: ({ version, hook }) => ({
      release: {
        ...{
          type: "command",
          command: `cd /srv/${name} && git describe --tags | grep -qx v${version}`,
        },
        action:
          `cd /srv/${name} && git fetch -q --tags /releases/${name} && git checkout -q v${version} && ` +
          `{ ${restart(name)}; } && ${hook}`,
      },
    }),
  }),
  pip: (name) => ({
    publish({ version, program }) {
      const [folder, info] = [`/releases/${name}/${version}`, `${name}-${version}.dist-info`];
      return [
        writeUnit(name, `/srv/${name}/bin/app`),
        writeFile(`${folder}/${name}-${version}.data/scripts/app`, program),
        writeFile(
          `${folder}/${info}/METADATA`,
          `Metadata-Version: 2.1\nName: ${name}\nVersion: ${version}\n`,
        ),
        writeFile(
          `${folder}/${info}/WHEEL`,
          "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
        ),
        writeFile(`${folder}/${info}/RECORD`, ""),
        `cd ${folder}; python3 -m zipfile -c ../${name}-${version}-py3-none-any.whl *\n`,
        `[ -e /srv/${name}/bin/pip ] || python3 -m venv /srv/${name}`,
      ].join("");
    },
    checks: ({ version, hook }) => ({
      release: {
        ...{
          type: "command",
          command: `test -d /srv/${name}/lib/*/*/${name}-${version}.dist-info`,
        },
        action:
          `/srv/${name}/bin/pip install -q --no-index -f /releases/${name} ${name}==${version} && ` +
          `{ ${restart(name)}; } && ${hook}`,
      },
    }),
  }),
  deb: (name) => ({
    publish({ version, program, hook }) {
      const folder = `/releases/${name}/${version}`;
      const control =
        `Package: ${name}\nVersion: ${version}\nArchitecture: all\nMaintainer: test\nDescription: test\n`;
      return [
        writeUnit(name, `/usr/lib/${name}/app`),
        writeFile(`${folder}/DEBIAN/control`, control),
        writeFile(`${folder}/DEBIAN/postinst`, `#!/bin/sh\n${restart(name)} && ${hook}\n`),
        writeFile(`${folder}/usr/lib/${name}/app`, program),
        writeFile("/etc/apt/sources.list", `deb [trusted=yes] file:/releases/${name} ./\n`),
        `cd /releases/${name}; chmod +x ${version}/DEBIAN/postinst; dpkg-deb -Znone -b ${version} ${version}.deb
        { cat ${version}/DEBIAN/control; echo "Filename: ./${version}.deb"; stat -c 'Size: %s' ${version}.deb
          echo "SHA256: $(sha256sum <${version}.deb | cut -c-64)"; echo; } >>Packages
        apt-get -qq update`,
      ].join("");
    },
    checks: ({ version }) => ({
      release: {
        type: "package",
        name,
        version: `${version}`,
        allow_downgrade: true,
        repair: true,
      },
    }),
  }),
  "docker-run": (name, port) => ({
    publish: (release) => image(name, release),
    checks: ({ version, hook }) => ({
      release: {
        ...{ type: "command", command: `docker ps -a | grep -q ' ${name}:${version} '` },
        action:
          `docker rm -f ${name}; docker run -d --name ${name} --restart always -p ${port}:${port} ` +
          `-v /var/tmp/seen:/var/tmp/seen ${name}:${version} && ${hook}`,
      },
    }),
  }),
  "compose-up": (name, port) => ({
    publish: (release) => image(name, release),
    checks: (release) => ({
      release: {
        ...managed(`/srv/${name}/compose.yaml`, composeFile(name, port, release)),
        action: `cd /srv/${name} && docker compose up -d && ${release.hook}`,
      },
    }),
  }),
  "compose-type": (name, port) => ({
    publish: (release) => image(name, release),
    checks(release) {
      const path = `/srv/${name}/compose.yaml`;
      return {
        file: managed(path, composeFile(name, port, release, { migrates: true })),
        release: { type: "compose", path, repair: true, depends_on: "file", recheck: "5s" },
      };
    },
  }),
  // The proxy passes each connection to any container of `web`.
  "compose-start-first": (name, port) => ({
    publish: (release) =>
      `docker image inspect ${name}-proxy:1 >/dev/null 2>&1 || { ${
        makeImage(`${name}-proxy:1`)
      } }\n` +
      image(name, release),
    checks(release) {
      const path = `/srv/${name}/compose.yaml`;
      const { services } = JSON.parse(composeFile(name, port, release, { migrates: true }));
      const { ports, ...web } = services.web;
      const test = ["CMD", "wget", "-qO-", `127.0.0.1:${port}`];
      services.web = {
        ...web,
        healthcheck: { test, interval: "1s" },
        deploy: { update_config: { order: "start-first" } },
      };
      const command = `nc -ll -p ${port} -e nc web ${port}`;
      services.proxy = { image: `${name}-proxy:1`, command, ports, init: true };
      return {
        file: managed(path, JSON.stringify({ services })),
        release: { type: "compose", path, repair: true, depends_on: "file", recheck: "5s" },
      };
    },
  }),
  // The unit has no `Restart=`, since each visitor of its socket starts it.
  socket: (name, port) => ({
    publish: () =>
      Object.entries({
        [`${name}.socket`]: `[Socket]\nListenDatagram=127.0.0.1:${port}`,
        [`${name}.service`]:
          `[Unit]\nStartLimitIntervalSec=0\n[Service]\nExecStart=/bin/sh /srv/${name}/app\nExecStopPost=sleep 0.3`,
      }).map(([unit, text]) => writeFile(`/etc/systemd/system/${unit}`, `${text}\n`)).join("") +
      "systemctl daemon-reload\n",
    checks: ({ program, hook }) => ({
      release: {
        ...managed(`/srv/${name}/app`, program),
        // Nothing reads this packet, so the socket starts the service after each end.
        action: `systemctl start ${name}.socket; ${restart(name)} && ` +
          `bash -c 'echo >/dev/udp/127.0.0.1/${port}' && ${hook}`,
      },
    }),
  }),
  "user-unit": (name) => ({
    publish: () =>
      writeFile(`/etc/systemd/user/${name}.service`, describeUnit(`/srv/${name}/app`)) +
      `chmod 1777 /var/tmp/seen\n${startUserSystemd("start")}`,
    checks: ({ program, hook }) => ({
      release: {
        ...managed(`/srv/${name}/app`, program),
        action: `${USER_SYSTEMCTL} reset-failed; ${USER_SYSTEMCTL} restart ${name} && ${hook}`,
      },
    }),
  }),
};
