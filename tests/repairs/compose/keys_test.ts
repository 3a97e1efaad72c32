/** The oracle covers the keys that the repair of `compose` takes for safe. */
import { assertEquals } from "@std/assert";
import { SAFE_KEYS } from "../../../lib/checks/probes/compose/keys.ts";
import {
  DEPLOY_KEYS,
  NETWORK_KEYS,
  SERVICE_KEYS,
  STRUCTURAL_KEYS,
  UNTRIED_KEYS,
} from "./oracle/keys.ts";

Deno.test("compose: each safe key has values in the oracle, or a reason to have none", () => {
  const known = {
    service: [...Object.keys(SERVICE_KEYS), ...STRUCTURAL_KEYS, ...UNTRIED_KEYS],
    deploy: [...Object.keys(DEPLOY_KEYS), "replicas", "update_config"],
    network: [...Object.keys(NETWORK_KEYS), "external"],
  };
  for (const [kind, keys] of Object.entries(known)) {
    assertEquals(SAFE_KEYS[kind].filter((key) => !keys.includes(key)), []);
  }
});
