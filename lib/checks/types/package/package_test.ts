import { table } from "../../../../tests/support/plan_tables.ts";

const offer = (version: string, name = "a") => ({
  name,
  version,
  architecture: "all",
  isCandidate: true,
});
const one = (more: object) => ({ name: "a", installed: [], right: [], ...more });
const choice = (more: object, name = "a") => one({ name, choice: { offers: [], ...more } });
const installed = (...all: object[]) => one({ installed: all, right: all.slice(0, 1) });
const seen = (...packages: object[]) => ({ packages });
const [ABSENT, I386] = [{ absent: true }, { ...offer("1"), architecture: "i386" }];

table("package", {}, { tool: "apt", hasNewLists: true }, [
  [{}, seen(choice({ chosen: offer("2") })), ["packages install a=2"]],
  [{ recommends: false }, seen(choice({ chosen: offer("2") })), [
    "packages install --recommends=0 a=2",
  ]],
  [{ start_services: false }, seen(choice({ chosen: offer("2") })), [
    "packages install --no-start a=2",
  ]],
  [{}, seen(installed(offer("1")), choice({ chosen: offer("2", "b") }, "b")), [
    "packages install b=2",
  ]],
  [{}, seen(choice({ offers: [offer("1")] }), choice({}, "b")), /offers a, only 1; .* offers b$/],
  [{}, seen(choice({ chosen: offer("1"), present: offer("2"), isDowngrade: true })), /downgrade/],
  [
    { name: "a", version: "2" },
    {
      ...seen(choice({ chosen: offer("2") })),
      file: { path: "/a.deb", seen: { content: Uint8Array.of(1), other: {} } },
    },
    ["write /a.deb mode=644", "packages install --file=/a.deb a=2"],
  ],
  [{}, seen(installed(offer("1"))), []],
  [{ manual: true }, seen(one({ automatic: [offer("1")] })), ["packages install --manual=a"]],
  [{}, seen(choice({ providers: ["c", "b"] })), /a is a virtual package, provided by b, c;/],
  [ABSENT, seen(installed(offer("1"))), ["packages remove a"]],
  [ABSENT, seen(one({ installed: [offer("1"), I386], right: [offer("1"), I386] })), [
    "packages remove a:all a:i386",
  ]],
  [{ ...ABSENT, purge: true }, seen(one({ leftovers: [offer("1")] })), ["packages purge a"]],
  [ABSENT, seen(installed(offer("1"), offer("2"))), /other versions/],
  [ABSENT, seen(installed(offer("1", "gossipcheck"))), /never removes/],
]);
