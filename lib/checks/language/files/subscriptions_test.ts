import { assertEquals } from "@std/assert";
import { encodeUtf8 } from "../../../base/utf8.ts";
import { findChangeGroups } from "../../../model/change_groups.ts";
import { loadChecks } from "./load.ts";

const file = (path, repair = true) => (
  { type: "file_equals", path, content: "", mode: "0644", repair }
);

async function listVerbs(role) {
  const access = {
    read: () => Promise.resolve(encodeUtf8(JSON.stringify(role))),
    list: () => Promise.resolve(undefined),
  };
  const checks = await loadChecks({ paths: ["role.json"] }, access);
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
