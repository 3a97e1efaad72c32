/**
 * Deploys good and bad releases to two members with a real systemd and Docker.
 * @module
 */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import type { Container } from "../support/hosts/container.ts";
import { makeImage, tryShell, writeFile } from "../support/hosts/docker_host.ts";
import { eventually } from "../support/process.ts";
import { type Release, WAYS } from "./ways.ts";

/** What is wrong with a release. */
export type Flaw = "half-installed" | "does not start" | "dies" | "unhealthy";

/** By flaw: what `deploy` must name. */
const CAUSES: Record<Flaw, RegExp[]> = {
  "half-installed": [/no space left|post-installation script/],
  "does not start": [/no such table/],
  dies: [/ended with exit 3/, /no such table/],
  unhealthy: [/answers/, /sick/],
};

/** What an ordinary host does all the time. Nothing of it may start a watch, or count as a crash. */
const NOISE = {
  "report.timer": "[Timer]\nOnActiveSec=1\nOnUnitInactiveSec=2\nAccuracySec=10ms",
  "report.service": "[Service]\nExecStart=/bin/sh -c 'sleep 2; exit 1'",
  "each.socket": "[Socket]\nListenStream=127.0.0.1:7001\nAccept=yes",
  "each@.service": "[Service]\nExecStart=/bin/sh -c 'sleep 3; exit 1'",
  "worker.service": "[Service]\nExecStart=/bin/sleep 3\nRestart=always",
  "broken.service": "[Service]\nExecStart=/bin/sh -c 'sleep 3; exit 1'\nRestart=always",
  "backup.service": "[Service]\nType=oneshot\nExecStart=/bin/sh -c 'sleep 4; exit 1'",
  "noise.service": `[Service]\nExecStart=/bin/sh -c 'while :; do \\
    systemd-run --collect sh -c "sleep 3; exit 1"; curl -s -m 1 127.0.0.1:7001; \\
    docker run --rm --network none noise:1; done'`,
};
const NOISY = "report.timer each.socket worker broken noise";

/** A check of another schedule that fails for 10 seconds of every 20. */
const MONITOR = { page: { type: "command", command: "[ $(($(date +%s) % 20)) -lt 10 ]" } };

/** The releases of one way. */
export class ReleaseTrial {
  readonly #hosts: readonly Container[];
  readonly #name: string;
  readonly #port: number;
  readonly #way: ReturnType<typeof WAYS[string]>;
  #version = 0;
  #serving = 0;

  /** A release that `dies` does so after `lifeS` seconds. */
  constructor(hosts: readonly Container[], way: string, readonly lifeS: number) {
    this.#hosts = hosts;
    this.#name = `shop${way.replaceAll("-", "")}`;
    this.#port = 8000 + Object.keys(WAYS).indexOf(way);
    this.#way = WAYS[way](this.#name, this.#port);
  }

  /** Installs the first release on all members at once. */
  async install(): Promise<void> {
    const { status, output } = await this.#deploy("-canary-watch 0s -batch-size 100%");
    assertEquals(status, 0, output);
    this.#serving = this.#version;
  }

  /** A good release is watched, and reaches both members. */
  async deployGood(more = "true", tolerated = /^$/): Promise<void> {
    const { status, output } = await this.#deploy(this.#watchFlag, undefined, more);
    assertEquals(status, 0, output);
    this.#serving = this.#version;
    await this.#assertServing(output);
    assertMatch(output, /watching[^]*the last member serves the new version[^]*watching/);
    assertNotMatch(output.replace(tolerated, ""), /warning/);
  }

  /** The same beside `NOISE` and `MONITOR`. The release restarts the worker, and runs a container to its end. The backup
   * starts during the change, as if by cron. */
  async deployBesideNoise(): Promise<void> {
    const units = Object.entries(NOISE).map(([name, text]) =>
      writeFile(`/etc/systemd/system/${name}`, `${text}\n`)
    );
    await this.#onAll(`${units.join("")}${makeImage("noise:1", { before: "sleep 3; exit 1" })}
      systemctl daemon-reload; systemctl start ${NOISY}
      until [ "$(systemctl show -P NRestarts broken)" -ge 2 ]; do sleep 1; done`);
    await this.#hosts[0].sh(`${writeFile("/root/monitor.json", JSON.stringify(MONITOR))}
      gcheck schedule add monitor -file /root/monitor.json -every 1h -nodes '*' >/dev/null || true
      gcheck schedule list | grep -q monitor`);
    try {
      await this.deployGood(
        "systemctl restart worker && docker run -d --network none noise:1 sleep 4 && " +
          "systemctl --no-block start backup",
        /warning: .*(?:backup\.service has failed|monitor\/page).*/g,
      );
    } finally {
      await this.#hosts[0].sh("gcheck schedule remove monitor");
      await this.#onAll(`systemctl stop ${NOISY} report`);
    }
  }

  /** A bad release fails, reaches only the canary, names its cause, and the old one serves afterwards. */
  async deployBad(flaw: Flaw): Promise<void> {
    const { status, output } = await this.#deploy(this.#watchFlag, flaw);
    if (status === 0) this.#serving = this.#version;
    assertEquals(status, 1, output);
    const seen = `test -e /var/tmp/seen/${this.#name}.${this.#version}`;
    const reached = await Promise.all(this.#hosts.map((host) => tryShell(host, seen)));
    assertEquals(reached.filter((it) => it.code === 0).length, 1, output);
    await this.#assertServing(output);
    for (const cause of CAUSES[flaw]) assertMatch(output, cause);
    assertNotMatch(output, /not recovered|not undone/);
  }

  /** Removes the schedule, so that it takes no part in later trials. */
  async remove(): Promise<void> {
    await this.#hosts[0].sh(`gcheck schedule remove ${this.#name}`);
  }

  get #watchFlag(): string {
    return `-canary-watch ${this.lifeS + 6}s`;
  }

  async #deploy(flags: string, flaw?: Flaw, more = "true") {
    const release = this.#makeRelease(flaw, more);
    await this.#onAll(`mkdir -p /var/tmp/seen /srv/${this.#name}\n${this.#way.publish(release)}`);
    const answers = {
      ...{ type: "http", url: `http://127.0.0.1:${this.#port}/`, body: ["well"] },
      ...{ retry: { attempts: 4 }, depends_on: "release" },
    };
    const role = JSON.stringify({ ...this.#way.checks(release), answers });
    const { code: status, stdout } = await tryShell(
      this.#hosts[0],
      `${writeFile(`/root/${this.#name}.json`, role)}
      gcheck deploy /root/${this.#name}.json -nodes '*' -yes ${flags} >/root/log 2>&1
      status=$?; sed -n '/^Plan:/,$p' /root/log | grep . || cat /root/log; exit $status`,
    );
    return { status, output: stdout };
  }

  #makeRelease(flaw: Flaw | undefined, more: string): Release {
    const version = ++this.#version;
    const note = `touch /var/tmp/seen/${this.#name}.${version}`;
    const complain = "echo 'no such table' >&2";
    const program = [
      note,
      ...flaw === "does not start" ? [`${complain}; exit 3`] : [],
      `mkdir -p /tmp/${this.#name}`,
      `echo ${version} ${flaw === "unhealthy" ? "sick" : "well"} >/tmp/${this.#name}/index.html`,
      `trap 'exit 0' TERM; busybox httpd -f -p ${this.#port} -h /tmp/${this.#name} &`,
      // journald finds the user's unit of a line through its process, which must still exist then.
      flaw === "dies" ? `sleep ${this.lifeS - 2}; ${complain}; sleep 2; exit 3` : "wait $!; exit",
    ].join("\n");
    const hook = flaw === "half-installed" ? `{ ${note}; echo no space left >&2; false; }` : more;
    return { version, program, hook };
  }

  async #assertServing(output: string): Promise<void> {
    const read = () => this.#onAll(`curl -s -m 5 127.0.0.1:${this.#port} || true`);
    const wanted = this.#hosts.map(() => `${this.#serving} well`);
    await eventually(async () => assertEquals(await read(), wanted, output), { timeoutMs: 10_000 });
  }

  #onAll(script: string): Promise<string[]> {
    return Promise.all(this.#hosts.map((host) => host.sh(script)));
  }
}
