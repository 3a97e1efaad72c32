import { assertEquals } from "@std/assert";
import { findUnknownKey } from "./keys.ts";

Deno.test("compose: a key that is not known to be safe is named, at any level", () => {
  const web = { "image": "shop:1", "x-note": 1, "post_start": [], "volumes": [{ type: "bind" }] };
  for (
    const [service, project, expected] of [
      [{}, { "x-common": {}, "networks": { default: null } }, undefined],
      [{ pre_start: [] }, {}, "web has pre_start"],
      [{ invented: true }, {}, "web has invented"],
      [{ deploy: { replicas: 2, invented: 1 } }, {}, "web has deploy.invented"],
      [{ depends_on: { db: { invented: 1 } } }, {}, "web has depends_on.db.invented"],
      [{ volumes: [{ type: "image" }] }, {}, "web has a volume of the type image"],
      [{}, { networks: { back: { invented: 1 } } }, "the network back has invented"],
      [{}, { secrets: { key: { file: "/a", invented: 1 } } }, "the secret key has invented"],
      [{}, { models: {} }, "the file has models"],
    ]
  ) {
    const config = { name: "shop", services: { web: { ...web, ...service } }, ...project };
    assertEquals(findUnknownKey(config), expected);
  }
});
