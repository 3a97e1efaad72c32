import { assertEquals } from "@std/assert";
import { encodeUtf8 } from "../../../base/utf8.ts";
import { findChangeGroups } from "../../../model/change_groups.ts";
import { loadChecks } from "./load.ts";

const file = (path, repair = true) => (
  { type: "file_equals", path, content: "", mode: "0644", repair }
);

async function listVerbs(role, warn?) {
  const access = {
    read: () => Promise.resolve(encodeUtf8(JSON.stringify(role))),
    list: () => Promise.resolve(undefined),
  };
  const checks = await loadChecks({ paths: ["role.json"], warn }, access);
  return findChangeGroups(checks).map(({ services }) => Object.fromEntries(services.get("shop")));
}

Deno.test("a Compose project subscribes to the checks that repair its files", async () => {
  const files = {
    base: file("/shop/compose.yaml"),
    more: file("/etc/more.yaml"),
    env: file("/shop/.env"),
    watched: file("/shop/watched.yaml", false),
    mounted: file("/shop/nginx.conf"),
    other: file("/shop/README"),
  };
  const path = ["/shop/compose.yaml", "/etc/more.yaml", "/shop/watched.yaml"];
  const shop = { type: "compose", path, repair: true, restart_after: "mounted" };
  assertEquals(await listVerbs({ ...files, shop }), [
    { base: "reload", more: "reload", env: "reload", mounted: "restart" },
  ]);
  assertEquals(await listVerbs({ ...files, shop: { type: "compose", path } }), []);
});

Deno.test("a Compose project restarts for the files that a service mounts alone", async () => {
  const content = `
x-base: &base { volumes: ["./short:/a:ro", "./acting:/b", "./late:/c", "./folder:/d", "named:/e"] }
services:
  web: { <<: *base, image: "shop:\${TAG}" }
  db: { volumes: [{ type: bind, source: /etc/long, target: /a }] }
secrets: { key: { file: key } }`;
  const role = {
    base: { ...file("/shop/compose.yaml"), content },
    ...{ short: file("/shop/short"), long: file("/etc/long"), key: file("/shop/key") },
    ...{ inner: file("/shop/folder/a"), named: file("/shop/named") },
    acting: { ...file("/shop/acting"), action: "true" },
    site: { type: "http", url: "http://localhost/", depends_on: "shop" },
    late: { ...file("/shop/late"), depends_on: "site" },
    shop: { type: "compose", path: "/shop/compose.yaml", repair: true },
  };
  assertEquals(await listVerbs(role), [
    { base: "reload", short: "restart", long: "restart", key: "restart", acting: "restart" },
  ]);
  const broken = { ...role, base: { ...role.base, content: "services: [" } };
  assertEquals(await listVerbs(broken), [{ base: "reload" }]);
});

Deno.test("an override file that a Compose project omits gets a warning", async () => {
  const paths = ["/shop/compose.yaml", "/shop/compose.override.yaml"];
  for (const [path, expected] of [[paths[0], ["more"]], [paths, []]]) {
    const warned = [];
    const shop = { type: "compose", path, repair: true };
    await listVerbs({ more: file(paths[1]), shop }, ({ check }) => warned.push(check));
    assertEquals(warned, expected);
  }
});
