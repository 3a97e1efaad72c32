/** The roles for applications, with the files of their guides. `tests/distributions/` runs them on servers. */
import { assertEquals, assertLessOrEqual, assertMatch, assertNotMatch } from "@std/assert";
import { dirname, join } from "@std/path";
import { startCluster } from "../../support/cluster.ts";
import { readSections } from "../../support/hosts/page_sections.ts";
import { runCommand } from "../../support/process.ts";
import { commandOf, PROJECT } from "../../support/programs.ts";
import { inTemporaryFolder } from "../../support/temporary_folder.ts";

const [compose, databases] = ["compose", "databases"].map((it) =>
  readSections(`docs/guide/${it}.md`)
);
const SECOND = compose("A second application");

/** Runs a function in a repository that has the guides' files. */
function inRepository(work) {
  return inTemporaryFolder(async (folder) => {
    const write = (name, content) => {
      Deno.mkdirSync(dirname(join(folder, name)), { recursive: true });
      Deno.writeTextFileSync(join(folder, name), content);
    };
    const [shop, fleet] = compose("Write the files").files;
    const more = [
      SECOND,
      databases("Back up each night"),
      databases("Move a database to its own server"),
    ];
    write(fleet.name, fleet.content + more.map(({ schedules }) => schedules).join(""));
    for (const name of ["shop", "blog", "staging", "shop-db"]) {
      write(`${name}/compose.yaml`, shop.content);
    }
    await runCommand({ program: "cp", args: ["-r", `${PROJECT}examples/roles`, folder] });
    await work(folder);
  });
}

Deno.test("a second application costs at most ten lines of the fleet file", () => {
  for (const lines of SECOND.schedules.trimEnd().split(/\n(?= {2}\S)/)) {
    assertLessOrEqual(lines.split("\n").length, 10);
  }
});

Deno.test("the fleet file of the guides is valid, and gets no warning", () =>
  inRepository(async (folder) => {
    const line = commandOf("gcheck", ["validate", join(folder, "fleet.yaml")]);
    const { code, stdout, stderr } = await runCommand(line);
    assertEquals([code, stderr], [0, ""], stdout);
    assertMatch(stdout, /^\S+: good, 9 schedules with \d+ checks\n$/);
  }));

Deno.test("the role renders a site and its defaults, and names a wrong parameter", () =>
  inRepository(async (folder) => {
    await using cluster = await startCluster({ size: 1 });
    const render = async (check, variables) => {
      const { stdout, stderr } = await cluster.origin.gcheck([
        ...["render", "-file", join(folder, "roles/app.yaml")],
        ...[
          "-vars-inline",
          JSON.stringify({ name: "shop", ...variables }),
          `shop has its ${check}`,
        ],
      ]);
      return stdout + stderr;
    };
    assertMatch(
      await render("site", { hosts: "a.test, b.test", port: 8000, https: false }),
      /^http:\/\/a\.test, http:\/\/b\.test \{$[^]*reverse_proxy shop\.app\.invalid\.:8000/m,
    );
    assertMatch(
      await render("site", { hosts: ["a_b.test"] }),
      /invalid hostname "a_b.test"/,
    );
    assertNotMatch(await render("defaults", { postgres: "db" }), /shared-proxy/);
    assertMatch(
      await render("variables", { env: { PRICE: '$5 "net"' } }),
      /^PRICE="\\\$5 \\"net\\""$/m,
    );
  }));
