/**
 * A Compose project on a Docker host, and the role that keeps it.
 * @module
 */
import { assertEquals, assertMatch } from "@std/assert";
import type { Container } from "../../support/hosts/container.ts";
import { makeImage, tryShell, writeFile } from "../../support/hosts/docker_host.ts";

/** The images of the tests: two good releases, and one that ends at once. */
export const IMAGES = makeImage("shop:1", { page: "one" }) + makeImage("shop:2", { page: "two" }) +
  makeImage("shop:3", { before: "echo no such table >&2; exit 37" });

/** A web service that awaits a migration, which awaits a database. The migration counts its runs. */
export function shop(image, { migration = "", web = {}, more = {} } = {}) {
  const volumes = ["data:/data", "/srv/runs:/runs"];
  return {
    services: {
      db: { image: "shop:1", volumes, healthcheck: { test: ["CMD", "true"], interval: "1s" } },
      migrate: {
        ...{ image, volumes, command: ["sh", "-c", `echo >>/runs/count; ${migration}`] },
        depends_on: { db: { condition: "service_healthy" } },
      },
      web: {
        ...{ image, restart: "always", ports: ["8080:80"] },
        depends_on: { migrate: { condition: "service_completed_successfully" } },
        ...web,
      },
      ...more,
    },
    volumes: { data: {} },
  };
}

/** A check that manages a file of the project. */
export function managed(name, content, fields = {}) {
  const text = typeof content === "string" ? content : JSON.stringify(content);
  const path = `/srv/shop/${name}`;
  return { type: "file_equals", path, content: text, mode: "0644", repair: true, ...fields };
}

/** The project in /srv/shop of a host with a daemon. */
export class TestProject {
  static readonly PATH = "/srv/shop/compose.yaml";
  readonly host: Container;

  constructor(host: Container) {
    this.host = host;
  }

  /** Removes the project, its files and its volumes. */
  async reset() {
    await this.host.sh(`docker ps -aq | xargs -r docker rm -f; docker volume prune -af
      docker network prune -f
      rm -rf /srv/shop /srv/runs; mkdir -p /srv/shop /srv/runs; touch /srv/runs/count`);
  }

  /** Writes a file of the project by hand. */
  write(content, name = "compose.yaml") {
    const text = typeof content === "string" ? content : JSON.stringify(content);
    return this.host.sh(writeFile(`/srv/shop/${name}`, text));
  }

  /** Runs Compose by hand. */
  compose(args) {
    return this.host.sh(`cd /srv/shop; docker compose --progress quiet ${args}`);
  }

  /** Sends checks as a batch. Resolves with each result as `STATUS: REASON`, and with all JSON. */
  async send(checks, flags = "") {
    const { stdout, stderr } = await tryShell(
      this.host,
      `${writeFile("/tmp/role.json", JSON.stringify(checks))}
       gcheck -output jsonl -timeout 170s check ${flags} /tmp/role.json`,
    );
    const results = stdout.split("\n").filter(Boolean).map((line) => JSON.parse(line))
      .filter(({ check }) => check);
    assertEquals(results.length, Object.keys(checks).length, stdout + stderr);
    const lines = results.map((it) => [it.check, `${it.status}: ${it.reason ?? ""}`]);
    return { ...Object.fromEntries(lines), all: stdout };
  }

  /** Runs the project's check alone, and asserts its result. */
  async expect(expected, fields = {}) {
    const { shop, all } = await this.send({
      shop: { type: "compose", path: TestProject.PATH, ...fields },
    });
    assertMatch(shop, expected, `${shop}\ndoes not match ${expected}\n${all}`);
    return all;
  }

  /** Sends the role with this Compose file. */
  release(file, { fields = {}, checks = {}, flags = "" } = {}) {
    return this.send({
      file: managed("compose.yaml", file),
      ...checks,
      shop: { type: "compose", path: TestProject.PATH, repair: true, recheck: "5s", ...fields },
    }, flags);
  }

  /** What the web service answers; empty if it does not. */
  page() {
    return this.host.sh("curl -s -m 5 localhost:8080 || true");
  }

  /** How often the migration has run. */
  async countMigrations() {
    return Number(await this.host.sh("wc -l </srv/runs/count"));
  }

  /** The id and the last start of each container of these services. */
  starts(...services) {
    const names = services.map((name) => `shop-${name}-1`).join(" ");
    return this.host.sh(`docker inspect -f '{{.Id}} {{.State.StartedAt}}' ${names}`);
  }
}
