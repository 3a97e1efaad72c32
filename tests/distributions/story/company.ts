/**
 * The machines of the story. ops-1 is the operators' laptop, CI, the registry, the store of backups, the receiver and
 * the source of requests. It later joins the cluster too.
 * @module
 */
import { assert, assertEquals, assertNotMatch } from "@std/assert";
import { print } from "../../../scripts/print.ts";
import { Container } from "../../support/hosts/container.ts";
import { dockerSshRoot, writeFile } from "../../support/hosts/docker_host.ts";
import { isOutput, withoutWaits } from "../../support/hosts/document.ts";
import type { PageSection } from "../../support/hosts/page_sections.ts";
import {
  imageFolder,
  importImages,
  PASSWORD,
  PRIVATE_REGISTRY,
  startPrivateRegistry,
  trustImageCa,
} from "../../support/hosts/server_images.ts";
import { connect } from "../../support/hosts/service_hosts.ts";
import { pushRelease, type ReleaseFault } from "../../support/hosts/shop_releases.ts";
import { startWebhook } from "../../support/hosts/webhook.ts";
import { runCommand } from "../../support/process.ts";
import { PROJECT } from "../../support/programs.ts";

const NAMES = ["ops-1", "web-1", "db-1", "web-2"];
const SITES = ["shop", "blog", "staging"].map((name) => `${name}.example.internal`);

/** The address of a machine. */
export const addressOf = (name: string) => `192.0.2.${NAMES.indexOf(name) + 1}`;

const SECRETS = {
  "registry.txt": PASSWORD,
  "shop_db.txt": `shop ${PASSWORD}`,
  "blog_db.txt": "the blog's password",
  "staging_db.txt": "the password of staging",
  "new_password.txt": `new ${PASSWORD}`,
  "rclone.conf": `[store]\ntype = webdav\nurl = http://${addressOf("ops-1")}:8098\n`,
};

/** The machines. Disposing ends them. */
export class Company implements AsyncDisposable {
  readonly #hosts: (Container | undefined)[] = NAMES.map(() => undefined);
  #images = "";
  #shared: readonly string[] = [];

  /** Boots ops-1, which can read `shared`. `~/fleet/scripts` is that of this clone. */
  async open(shared: readonly string[]): Promise<void> {
    this.#images = await imageFolder();
    this.#shared = shared;
    const laptop = await this.#boot("ops-1");
    await laptop.sh(`ssh-keygen -q -t ed25519 -N '' -C ada -f ~/.ssh/id_ed25519
      printf 'User admin\\nStrictHostKeyChecking no\\nLogLevel error\\n' >~/.ssh/config
      mkdir /store; systemd-run --quiet --unit store rclone serve webdav --addr :8098 /store
      ${
        Object.entries(SECRETS).map(([name, text]) => writeFile(`/root/fleet/${name}`, text)).join(
          "",
        )
      }
      ln -s ${PROJECT}scripts ${PROJECT}examples ~/fleet`);
    await this.#allowLogin(laptop);
    await startWebhook(laptop);
    await startPrivateRegistry(laptop, this.#images);
    // In place of "deno task install", which would build the programs again.
    await this.type("scripts/install-ssh.sh ops-1");
  }

  /** Boots a server that has the public images, and whose Docker is stopped. */
  async addServer(name: string): Promise<Container> {
    const host = await this.#boot(name);
    await this.#allowLogin(host);
    await host.sh(`${importImages(this.#images, ["caddy:2.11", "postgres:17.6"])}
      systemctl disable --now docker.socket docker.service`);
    return host;
  }

  async #boot(name: string): Promise<Container> {
    const shared = [this.#images, ...this.#shared];
    const host = await Container.start({ boot: true, docker: true, root: dockerSshRoot, shared });
    this.#hosts[NAMES.indexOf(name)] = host;
    await connect(this.#hosts, host);
    const names = NAMES.map((it) => `${addressOf(it)} ${it}`).join("\n");
    await host.sh(`echo ${name} >/etc/hostname; hostname ${name}; mkdir -p ~/.ssh
      ip address add ${addressOf(name)} dev lo
      echo '127.0.0.1 localhost\n${names}\n${addressOf("ops-1")} registry.example.com' >/etc/hosts
      ${trustImageCa(this.#images)} systemctl restart docker`);
    return host;
  }

  async #allowLogin(host: Container): Promise<void> {
    const key = await this.host("ops-1").sh("cat ~/.ssh/id_ed25519.pub");
    await host.sh(`useradd --create-home --shell /bin/bash admin; mkdir ~admin/.ssh
      echo '${key}' >~admin/.ssh/authorized_keys
      echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin; systemctl start ssh`);
  }

  /** A machine that runs. */
  host(name: string): Container {
    return this.#hosts[NAMES.indexOf(name)]!;
  }

  /** Kills all processes of a machine. */
  async destroy(name: string): Promise<void> {
    await this.host(name)[Symbol.asyncDispose]();
    this.#hosts[NAMES.indexOf(name)] = undefined;
  }

  /** Points the hostnames of the sites to a server. */
  async pointSitesTo(name: string): Promise<void> {
    await this.host("ops-1").sh(`sed -i -e '$a ${addressOf(name)} ${SITES.join(" ")}' \\
      -e '/${SITES[0]}/d' /etc/hosts`);
  }

  /** Pushes an image such as `shop:1.0`. */
  async push(image: string, fault?: ReleaseFault): Promise<void> {
    await this.host("ops-1").sh(pushRelease(this.#images, `${PRIVATE_REGISTRY}/${image}`, fault));
  }

  /** Writes the files of a section into the repository, and appends its schedules to the fleet file. */
  async write({ files = [], schedules = "" }: Partial<PageSection>): Promise<void> {
    await this.host("ops-1").sh(`cd ~/fleet
      ${files.map(({ name, content }) => writeFile(name, content)).join("")}
      ${schedules && `${writeFile("/tmp/schedules", schedules)} cat /tmp/schedules >>fleet.yaml`}`);
  }

  /** Runs a line in the repository. Its `stdout` has its errors too. A deploy watches for seconds, not for a minute. */
  run(line: string) {
    const quicker = /gcheck .*(deploy|rollback) (?!.*-(canary-watch|stage-delay))/.test(line)
      ? `${line} -canary-watch 6s`
      : line;
    const script =
      `exec 2>&1; KEY=~/.ssh/id_ed25519.pub; curl() { command curl -sS "$@"; }\n${quicker}`;
    const inside = { program: "sh", args: ["-c", script], directory: "/root/fleet" };
    return runCommand(this.host("ops-1").inside(inside), { timeoutMs: 900_000 });
  }

  /** Runs a line that must end with this code, and that no safety check may stop or warn of. Returns its output. */
  async type(line: string, expected = 0): Promise<string> {
    const { code, stdout } = await this.run(line);
    if (Deno.env.has("STORY_LOG")) print(`$ ${line}\n${stdout}`);
    assertEquals(code, expected, `$ ${line}\n${stdout}`);
    assertNotMatch(stdout, /-force/);
    return stdout;
  }

  /** Types commands of a page, and compares their output with what it shows. */
  async typeAll(commands, wrap = (line) => line): Promise<void> {
    for (const { command, output } of commands) {
      const text = await this.type(wrap(command), output.includes("Deploy failed.") ? 1 : 0);
      const lines = withoutWaits(
        text.replaceAll(/SHA256:\S+/g, "SHA256:…").split("\n").slice(0, -1),
      );
      assert(output.length === 0 || isOutput(lines, output), `$ ${command}\n${text}`);
    }
  }

  /** Ends all machines. */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const host of this.#hosts) await host?.[Symbol.asyncDispose]();
  }
}
