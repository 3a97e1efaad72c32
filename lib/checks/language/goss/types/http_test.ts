import { assertThrows } from "@std/assert";
import { AttributeError, Resource } from "../resource.ts";
import { GOSS_HTTP } from "./network.ts";

Deno.test("a request header without a value, or one that is given twice, is refused", () => {
  for (const headers of [["Accept"], ["A: 1", "A: 2"]]) {
    const attributes = new Map([
      ["status", { value: 200, offset: 0 }],
      ["request-headers", {
        value: headers,
        offset: 0,
      }],
    ]);
    const resource = new Resource({ type: "http", id: "http://a/", offset: 0, attributes });
    assertThrows(() => GOSS_HTTP.translate(resource), AttributeError, "expected each header once");
  }
});
