/** The recipes that release by a command, with the real programs: after a bad release, the old one serves again. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { ROLES, save, startMember } from "../roles/role_runs.ts";
import { CONFIGURE_PODMAN } from "../roles/profiles.ts";
import { containerTest } from "../support/hosts/container_checks.ts";
import { stepsOf } from "../support/hosts/document.ts";
import { extendedRoot } from "../support/hosts/extended_root.ts";
import { commandOf, PROJECT } from "../support/programs.ts";

const HOST = {
  boot: true,
  root: () =>
    extendedRoot("releases", {
      installed: ["git", "python3-venv", "podman", "crun", "busybox-static"],
    }),
};
const URL = "http://127.0.0.1:8080/";
/** The shell code of each release. The verification of a change ends before `late` does. */
const RELEASES = {
  one: "exec $serve",
  two: "exec $serve",
  dies: "exit 1",
  late: "$serve & /bin/busybox sleep 12; exit 1",
};

/** A script that serves the name of its release. */
function renderProgram(release: string): string {
  return `serve="/bin/busybox httpd -f -p 8080 -h /www"
    /bin/busybox mkdir -p /www; echo ${release} >/www/index.html
    ${RELEASES[release]}\n`;
}

/** Installs the unit `shop`. Returns the checks of a service that restarts after the check `cause`. */
async function addService(host, command: string, cause: string): Promise<object> {
  await host.sh(
    `printf '[Service]\\nExecStart=${command}\\n' >/etc/systemd/system/shop.service
    systemctl daemon-reload`,
  );
  return {
    runs: { type: "service", name: "shop", repair: true, recheck: "5s", restart_after: cause },
    answers: { type: "http", url: URL, retry: { attempts: 3 }, depends_on: "runs" },
  };
}

/** Deploys good and bad releases. `prepare` resolves with the role of one. Returns the outputs of the bad ones. */
async function tryReleases(host, prepare): Promise<string[]> {
  const run = async (args: string[], expected: number, serving: string) => {
    const { code, stdout, stderr } = await host.run(commandOf("gcheck", args));
    assertEquals(code, expected, stdout + stderr);
    assertNotMatch(stdout + stderr, /not recovered/);
    assertEquals(await host.sh(`curl -fsS ${URL}`), serving, stdout + stderr);
    return stdout + stderr;
  };
  const deploy = async (release: string, expected: number, serving: string, ...flags: string[]) => {
    await save(host, "/recipe/shop.json", JSON.stringify(await prepare(release)));
    return await run(["deploy", "/recipe/shop.json", "-nodes=*", ...flags], expected, serving);
  };
  await startMember(host);
  await deploy("one", 0, "one", "-stage-delay=0s");
  const outputs = [await deploy("dies", 1, "one"), await deploy("late", 1, "one")];
  await deploy("two", 0, "two", "-stage-delay=0s");
  await run(["rollback", "shop", "-yes"], 0, "one");
  return outputs;
}

containerTest("a checkout returns to the old commit, and names a branch as such", async (host) => {
  await host.sh("git init -q -b trunk /origin");
  for (const release of Object.keys(RELEASES)) {
    await save(host, "/origin/shop.sh", renderProgram(release));
    await host.sh(
      `cd /origin; git add .; git -c user.name=a -c user.email=a@b commit -qm a; git tag ${release}`,
    );
  }
  const service = await addService(host, "sh /srv/shop/shop.sh", "checkout /srv/shop");
  const role = (revision) => ({
    include: [{ file: `${ROLES}/git.yaml`, with: { path: "/srv/shop", url: "/origin", revision } }],
    ...service,
  });
  for (const text of await tryReleases(host, role)) assertNotMatch(text, /not rolled back/);

  const tip = await host.sh("git -C /origin rev-parse trunk");
  const errors = { trunk: `"trunk" is a branch.* ${tip}`, v9: '"v9" is not in the repository' };
  for (const [revision, error] of Object.entries(errors)) {
    await save(host, "/recipe/shop.json", JSON.stringify(role(revision)));
    const { code, stdout, stderr } = await host.run(
      commandOf("gcheck", ["deploy", "/recipe/shop.json"]),
    );
    assertMatch(`${code} ${stdout}${stderr}`, new RegExp(`^1 [^]*revision ${error}`));
    assertEquals(await host.sh(`curl -fsS ${URL}`), "one");
  }
}, HOST);

containerTest("a virtual environment returns to the old libraries", async (host) => {
  const recipes = stepsOf(Deno.readTextFileSync(`${PROJECT}docs/guide/host-recipes.md`));
  await save(host, "/recipe/venv.yaml", recipes.find(({ name }) => name === "venv.yaml").content);
  const versions = Object.keys(RELEASES);
  for (const [version, release] of versions.entries()) {
    await save(host, `/build/${version}/shop.sh`, renderProgram(release));
    await host.sh(
      `mkdir -p /wheels; cd /build/${version}; info=shop-${version}.dist-info; mkdir $info
      printf 'Metadata-Version: 2.1\\nName: shop\\nVersion: ${version}\\n' >$info/METADATA
      printf 'Wheel-Version: 1.0\\nRoot-Is-Purelib: true\\n' >$info/WHEEL; : >$info/RECORD
      python3 -m zipfile -c /wheels/shop-${version}-py3-none-any.whl shop.sh $info`,
    );
  }
  await host.sh("printf '[global]\\nno-index=1\\nfind-links=/wheels\\n' >/etc/pip.conf");
  const command = 'sh -c ". /opt/shop/venv/lib/*/site-packages/shop.sh"';
  const service = await addService(host, command, "libraries");
  const outputs = await tryReleases(host, async (release) => {
    await save(host, "/recipe/requirements.txt", `shop==${versions.indexOf(release)}\n`);
    return { include: [{ file: "venv.yaml" }], ...service };
  });
  for (const text of outputs) assertNotMatch(text, /not rolled back/);
}, HOST);

containerTest("a container returns to the old image", async (host) => {
  await host.sh(`${CONFIGURE_PODMAN}\ninstall -D /bin/busybox /image/bin/busybox`);
  for (const release of Object.keys(RELEASES)) {
    await save(host, "/image/shop.sh", renderProgram(release));
    await host.sh(`tar c -C /image . | podman import -q - localhost/shop:${release}`);
  }
  const parameters = {
    name: "shop",
    options: ["--network=host", "--cgroups=disabled", "--stop-signal=KILL"],
    arguments: ["/bin/busybox", "sh", "/shop.sh"],
    health: [URL],
  };
  await tryReleases(host, (release) => ({
    include: [{
      file: `${ROLES}/container.yaml`,
      with: { ...parameters, image: `localhost/shop:${release}` },
    }],
  }));
}, HOST);
