import { assertEquals } from "@std/assert";
import { SeededRandom } from "../../../tests/sim/simulator/time.ts";
import { findGroupCycle } from "../../model/change_groups.ts";
import { dependencyOrder } from "../../model/dependencies.ts";
import { withIdOrder } from "./id_order.ts";

const make = (type) => (name, fields = {}, dependsOn = []) => ({
  name,
  type,
  dependsOn,
  fields: { name, repair: true, ...fields },
});
const [user, group] = [make("user"), make("group")];

Deno.test("fixed ids come first, unless the role needs another order", () => {
  const rows = [
    [[user("a"), user("b", { uid: 1000 })], "ba"],
    [[group("a"), user("b", { uid: 1000 }), group("c", { gid: 1000 })], "cab"],
    [[user("a"), user("b", { uid: 1001 }, ["a"]), user("c", { uid: 1000 })], "cab"],
    [[user("a"), group("b", { gid: 2000, members: ["a"] })], "ab"],
    [[user("a", { absent: true }), user("b", { uid: 1000 })], "ab"],
  ];
  for (const [checks, expected] of rows) {
    assertEquals(
      dependencyOrder(withIdOrder(checks)).order.map((at) => checks[at].name).join(""),
      expected,
    );
  }
});

Deno.test("the order of ids forms no cycle, also with the group of a service", () => {
  for (let seed = 0; seed < 500; seed++) {
    const random = new SeededRandom(seed);
    const names = [..."abcdef"];
    const checks = names.map((name, at) => {
      const [type, id] = random.pick([
        [user, {}],
        [user, { uid: 1 }],
        [group, {}],
        [group, {
          gid: 1,
        }],
      ]);
      const dependsOn = names.slice(0, at).filter(() => random.chance(0.2));
      return { ...type(name, id, dependsOn), isFollowed: random.chance(0.2) };
    });
    checks.push(make("service")("service", { restart_after: "?" }));
    if (findGroupCycle(checks) !== undefined) continue;
    const ordered = withIdOrder(checks);
    assertEquals(dependencyOrder(ordered).cycle ?? findGroupCycle(ordered), undefined, `${seed}`);
  }
});
