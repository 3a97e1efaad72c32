/**
 * Trials of the check type `compose` in which Compose would do more than the plan says, or less.
 * @module
 */
import { assertEquals, assertMatch } from "@std/assert";
import { publishImage, REGISTRY, startRegistry } from "../../support/hosts/docker_host.ts";
import { eventually } from "../../support/process.ts";
import { shop, type TestProject } from "./project.ts";

const WAIT = { timeoutMs: 120_000, intervalMs: 1_000 };
const DRY = { flags: "-dry-run" };
const WEB = { image: "shop:1", restart: "always", ports: ["8080:80"] };
const START_FIRST = { update_config: { order: "start-first" } };

/** The trials of `.ci/run`. */
export const MAIN_PLAN_TRIALS: Record<string, (project: TestProject) => Promise<void>> = {
  async "a service waits for no other's grace period, and gets a lost network back"(project) {
    const job = "trap 'until [ -e /runs/go ]; do sleep 0.2; done; exit' TERM; sleep 9999 & wait";
    const worker = {
      command: ["sh", "-c", job],
      stop_grace_period: "5m",
      volumes: ["/srv/runs:/runs"],
    };
    const file = (image) => ({
      services: { web: { ...WEB, image }, worker: { ...worker, image } },
    });
    await project.write(file("shop:1"));
    await project.compose("up -d");
    const sent = project.release(file("shop:2"));
    await eventually(async () => assertEquals(await project.page(), "two"), WAIT)
      .finally(() => project.host.sh("touch /srv/runs/go"));
    assertMatch((await sent).file, /^repaired/);

    await project.host.sh("docker network disconnect shop_default shop-web-1");
    await project.expect(/^repaired: [^;]*web is not in the network default$/, { repair: true });
    assertEquals(await project.page(), "two");
  },
};

/** The further trials of the full run. */
export const PLAN_TRIALS: typeof MAIN_PLAN_TRIALS = {
  async "any change of a network replaces it, and so does its rollback"(project) {
    const file = (image, network, migration = "") => ({
      ...shop(image, { migration }),
      networks: { default: network },
    });
    const inspect = (field) =>
      project.host.sh(`docker network inspect -f '{{${field}}}' shop_default`);
    const labelled = { labels: { team: "a" } };
    const limited = { ...labelled, driver_opts: { "com.docker.network.driver.mtu": "1400" } };
    await project.release(file("shop:1", {}));
    assertMatch((await project.release(file("shop:2", labelled), DRY)).all, /the network default/);
    assertMatch((await project.release(file("shop:2", labelled))).file, /^repaired/);
    assertEquals([await inspect(".Labels.team"), await project.page()], ["a", "two"]);

    const bad = await project.release(file("shop:1", limited, "exit 4"));
    assertMatch(bad.file, /was undone/);
    assertEquals(
      [bad.shop, await inspect("len .Options"), await project.page()],
      ["pass: ", "0", "two"],
    );
    assertEquals(await inspect("len .Containers"), "2");
  },

  async "the container that an interrupted up has left does not block the next one"(project) {
    await project.release({ services: { web: WEB } });
    await project.host.sh(`old=$(docker ps -qf name=shop-web-1)
      docker inspect -f '{{range $key, $value := .Config.Labels}}{{println (print $key "=" $value)}}{{end}}' $old >/tmp/labels
      docker create --label-file /tmp/labels --name "$old"_shop-web-1 shop:1`);
    const { file } = await project.release({ services: { web: { ...WEB, image: "shop:2" } } });
    assertMatch(file, /^repaired/);
    assertEquals(
      await project.host.sh("docker ps -a --format '{{.Names}} {{.Image}}'"),
      "shop-web-1 shop:2",
    );
  },

  async "no step pulls a tag that is present, whatever its pull_policy"(project) {
    await startRegistry(project.host);
    const image = `${REGISTRY}/front:latest`;
    const services = { web: { ...WEB, image, pull_policy: "always" } };
    const flags = "-force";
    await project.host.sh(publishImage(image, { page: "first" }));
    await project.release({ services }, { flags });
    const web = await project.starts("web");
    await project.host.sh(publishImage(image, { page: "second" }));
    const cache = { image: "shop:1", depends_on: ["web"] };
    const result = await project.release({ services: { ...services, cache } }, { flags });
    assertMatch(result.file, /^repaired/);
    assertMatch(result.shop, /^warning: .*web has "pull_policy: always".*a new tag or a digest/);
    assertEquals([await project.page(), await project.starts("web")], ["first", web]);
  },
};

/** The trials that need Compose 5.3 or later. */
export const HOOK_TRIALS: typeof MAIN_PLAN_TRIALS = {
  async "a project with pre_start gets one whole up, and no start-first"(project) {
    const file = (version, deploy = {}) => ({
      services: {
        web: {
          ...{ image: `shop:${version}`, deploy, volumes: ["/srv/runs:/runs"] },
          pre_start: [{
            command: ["sh", "-c", `[ ! -e /runs/${version + 1} ] && touch /runs/${version}`],
          }],
        },
      },
    });
    const readWeb = () => project.compose("exec -T web cat /www/index.html");
    assertMatch((await project.release(file(1, START_FIRST))).file, /^repaired/);
    const refusal = /web would stop, because start-first is not possible while web has pre_start/;
    assertMatch((await project.release(file(2, START_FIRST), DRY)).all, refusal);
    assertMatch((await project.release(file(2, START_FIRST))).file, refusal);
    assertEquals(await readWeb(), "one");

    const plan = await project.release(file(2), DRY);
    assertMatch(plan.all, /for the whole project because web has pre_start \(replace web\)/);
    assertMatch((await project.release(file(2))).file, /^repaired/);
    await project.host.sh("[ -e /srv/runs/2 ]");
    const bad = await project.release(file(3));
    assertMatch(bad.file, /was undone: .*gone on without its one-shot services and hooks/);
    assertEquals([bad.shop, await readWeb()], ["pass: ", "two"]);
  },
};
