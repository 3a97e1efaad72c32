/** A silent upgrade of the check files of the manual, and of checks that depend on one field each. */
import { assertEquals, assertGreater } from "@std/assert";
import { missingForContainer } from "../support/hosts/container.ts";
import { bootHosts } from "../support/hosts/service_hosts.ts";
import { testLastRelease } from "./programs.ts";
import { assertSilentUpgrade, FIXTURE, save, setUp, silentRoot, WEBHOOK } from "./silent/hosts.ts";
import { listManualFiles } from "./silent/manual_files.ts";

const missing = await missingForContainer();
const because = missing === undefined ? "" : ` (needs ${missing})`;
const options = { ignore: missing !== undefined };

/** The variables that the commands of the manual give. */
const VALUES = { port: 8080, ports: [3505, 5924], blogs: ["news", "travel"], version: "1.0.0" };

testLastRelease(
  `the check files of the manual of %s are upgraded silently${because}`,
  async (release) => {
    const { files, candidates } = listManualFiles(release);
    files.set("fields.yaml", Deno.readTextFileSync(new URL("silent/fields.yaml", import.meta.url)));
    files.set("values.json", JSON.stringify(VALUES));
    // Two clusters of one host each, since a cluster has at most 100 schedules.
    const ends = await Promise.allSettled([1, 2].map(async (number) => {
      await using hosts = await bootHosts([`manual-${number}`], [release.directory], silentRoot);
      const [host] = hosts.all;
      const notify = [{ name: "all", webhook: WEBHOOK }];
      await setUp(host, release, {
        bind: "127.0.0.1:3505",
        insecure: true,
        tags: { role: "web" },
        notify,
      });
      await host.sh(FIXTURE);
      await save(host, "/files.json", JSON.stringify(Object.fromEntries(files)));
      await host.sh(`python3 -c 'import json, os
for path, text in json.load(open("/files.json")).items():
    os.makedirs(os.path.dirname("/manual/" + path), exist_ok=True); open("/manual/" + path, "w").write(text)'`);
      const own = ["fields.yaml", ...candidates].filter((_, index) => index % 2 === number - 1);
      const { stdout } = await host.run({
        program: "gcheck",
        args: ["validate", "-vars=values.json", "-output=json", ...own],
        directory: "/manual",
      });
      const valid = JSON.parse(stdout).files.filter(({ valid }) => valid).map(({ file }) => file);
      assertGreater(valid.length, 40);
      assertEquals(valid.includes("fields.yaml"), number === 1);
      // Files that contradict each other, and repairs that cannot help here, come to rest after one try.
      const settings = {
        "vars": "values.json",
        "every": "15s",
        "alert-after": 1,
        "max-repairs": 1,
        "repair-window": "24h",
      };
      const schedules = valid.map((file) => [file.replaceAll("/", "."), { file, ...settings }]);
      await save(
        host,
        "/manual/all.json",
        JSON.stringify({ schedules: Object.fromEntries(schedules) }),
      );
      await host.sh("gcheck apply /manual/all.json -force >&2");
      await assertSilentUpgrade([host], "/manual/all.json");
    }));
    for (const end of ends) if (end.status === "rejected") throw end.reason;
  },
  options,
);
