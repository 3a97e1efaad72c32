import { assertEquals } from "@std/assert";
import { packTemplate } from "../../checks/templates/packed.ts";
import { reviewOnMembers } from "./member_mistakes.ts";

const file = (path, content, more = {}) => (
  { name: "a", type: "file_equals", action: ":", fields: { path, content, repair: true }, ...more }
);
const template = (text, more = {}) =>
  file("/a", packTemplate({ file: "t", text, variables: [] }), more);
const forWeb = { onlyIf: { type: "target", target: { where: "role=web" } } };

Deno.test("a mistake is known only if the tags or facts of a member that runs the check show it", async () => {
  const version = template('{{if ge facts.os_version "9"}}a{{end}}');
  const job = ["/etc/cron.d/a.cron", "0 3 * * * root a\n"] as const;
  const rows = [
    [template("{{if tags.tls}}a{{end}}"), { tags: { tls: "no" } }, [true]],
    [template("{{if tags.tls}}a{{end}}"), { tags: { tls: "yes" } }, []],
    [template("{{if tags.tls}}a{{end}}", forWeb), { tags: { tls: "no" } }, []],
    [template("{{if tags.tls}}{{tags.tls}}{{end}}"), { tags: { tls: "no" } }, [false]],
    [template("{{if tags.shard}}a{{end}}"), { tags: { shard: "0" } }, [false]],
    [version, { facts: { os_version: "12" } }, [true]],
    [version, { facts: { os_version: "8.10" } }, []],
    [file(...job), { facts: { os_family: "debian" } }, [true]],
    [file(...job), { facts: { os_family: "redhat" } }, []],
    [file(...job, forWeb), { facts: { os_family: "debian" } }, []],
  ];
  for (const [at, [check, member, expected]] of rows.entries()) {
    const found = await reviewOnMembers([check], [{ name: "m", tags: {}, ...member }]);
    assertEquals(found.map(({ isCertain }) => isCertain), expected, `row ${at + 1}`);
  }
});

Deno.test("a typo that is only a guess gets a warning", async () => {
  const members = ["staging", "production"].map((env, at) => (
    { name: `web-${at + 1}`, tags: { env } }
  ));
  const onlyIf = (where) => file("/a", "", { onlyIf: { type: "target", target: { where } } });
  const section = (name) => {
    const variables = [{ target: { nodes: [name] }, values: { a: 1 } }];
    return file("/a", packTemplate({ file: "t", text: "", variables }));
  };
  for (
    const [check, expected] of [
      [onlyIf("env=staging or env=prodution"), [false]],
      [onlyIf("env=staging or env=test"), []],
      [section("web-02"), [false]],
      [section("web-3"), []],
    ]
  ) {
    const found = await reviewOnMembers([check], members);
    assertEquals(found.map(({ isCertain }) => isCertain), expected);
  }
});

Deno.test("mistakes: a pull_policy that no repair follows is a known mistake", async () => {
  const review = async (web) => {
    const fields = { path: "/srv/compose.yaml", repair: true };
    const content = `services: { web: ${web} }`;
    const found = await reviewOnMembers(
      [
        { name: "file", type: "file_equals", action: ":", fields: { ...fields, content } },
        { name: "shop", type: "compose", action: ":", fields: { ...fields, reload_after: "file" } },
      ],
      [],
    );
    return found.map(({ isCertain }) => isCertain);
  };
  assertEquals(await review("{ image: shop, pull_policy: always }"), [true]);
  assertEquals(await review("{ image: shop, pull_policy: daily }"), [true]);
  assertEquals(await review("{ image: shop, pull_policy: missing }"), []);
  assertEquals(await review("{ image: 'shop@sha256:0', pull_policy: always }"), []);
});
