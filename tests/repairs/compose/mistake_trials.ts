/**
 * Trials of the check type `compose` with mistakes that Compose itself accepts.
 * @module
 */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { writeFile } from "../../support/hosts/docker_host.ts";
import { managed, type TestProject } from "./project.ts";

const DRY = { flags: "-dry-run" };
const CLASH =
  /web joins the network edge under the name of the service web of the project live, .*another name/;

/** The trials of the full run. */
export const MISTAKE_TRIALS: Record<string, (project: TestProject) => Promise<void>> = {
  async "a file that is mounted alone restarts its service, also with an action"(project) {
    const volumes = ["./page:/www/index.html:ro"];
    const file = { services: { web: { image: "shop:1", ports: ["8080:80"], volumes } } };
    const release = (text, { flags = "", ...fields } = {}) =>
      project.release(file, { checks: { page: managed("page", text, fields) }, flags });
    await release("old");
    const action = "docker exec shop-web-1 true";
    assertNotMatch((await release("new", DRY)).all, /mount its folder/);
    assertMatch((await release("new", { ...DRY, action })).all, /restart web \(.*mount its folder/);
    assertMatch((await release("new", { action })).page, /^repaired/);
    assertEquals(await project.page(), "new");
  },

  async "no service joins another project's network under the name of one of its services"(
    project,
  ) {
    const guest = (services, name = "live_default") => ({
      services,
      networks: { edge: { name, external: true } },
    });
    const joins = (edge = {}) => ({ image: "shop:2", networks: { edge } });
    const up = (name, file) =>
      project.host.sh(`${writeFile(`/tmp/${name}.yaml`, JSON.stringify(file))}
        docker compose --progress quiet -p ${name} -f /tmp/${name}.yaml up -d`);
    const countContainers = () =>
      project.host.sh("docker ps -aq --filter label=com.docker.compose.project=shop | wc -l");
    await up("live", { services: { web: { image: "shop:1" } } });
    await up("other", guest({ app: joins() }));

    const clashing = guest({ web: joins({ aliases: ["staging"] }) });
    assertMatch((await project.release(clashing, DRY)).all, CLASH);
    assertMatch((await project.release(clashing)).all, CLASH);
    await project.write(clashing);
    assertMatch(await project.expect(/^fail/, { repair: true }), CLASH);
    assertEquals(await countContainers(), "0");

    await project.compose("up -d");
    await project.expect(new RegExp(`^warning: .*${CLASH.source}`), { repair: true });
    // Another guest has the name `app`.
    assertMatch((await project.release(guest({ app: joins() }))).file, /^repaired/);
    await project.expect(/^pass/);
    const aliased = guest({ app: joins({ aliases: ["Web"] }) });
    assertMatch((await project.release(aliased, DRY)).all, /app joins the network edge under/);
  },
};
