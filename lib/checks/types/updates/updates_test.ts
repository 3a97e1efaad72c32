/** The check type `updates`, by what its script prints. */
import { assertEquals } from "@std/assert";
import { checkType } from "../../registry.ts";
import { assertOutcomes, assertRefused } from "../../../../tests/support/samples/check_cases.ts";
import { table } from "../../../../tests/support/plan_tables.ts";
import { FakeHost } from "../../../../tests/support/fakes/fake_host.ts";

const NUMBER = 'expected a comparison such as ">=5"';

Deno.test("updates: bad values are refused", () =>
  assertRefused([
    ["updates", "pending", "many", `is "many"; ${NUMBER}`],
    ["updates", "security", "<5%", `is "<5%"; ${NUMBER}`],
    ["updates", "list_age", "7", 'is "7"; expected a comparison such as "<30s"'],
  ]));

const DAY_SECONDS = 86_400;

/** A host with apt, whose lists of the suites `main` and `main-security` are that many days old. */
function withApt(days: readonly [number, number], pending: Iterable<string>): FakeHost {
  const host = new FakeHost();
  const target = (suite: string) => `/lists/${suite}_Packages Packages http://x ${suite}\n`;
  const answers = {
    "echo apt": "apt\n",
    "indextargets": target("main") + target("main-security"),
    "date +%s": `${100 * DAY_SECONDS}\n${(100 - days[0]) * DAY_SECONDS} /lists/main_InRelease\n` +
      `${
        (100 - days[1]) * DAY_SECONDS
      } /lists/main-security_Release\n/lists/main-security_Release\n`,
    "dist-upgrade": Array.from(pending, (name) => `Inst ${name} [1] (2)\n`).join(""),
    "apt-cache $scope policy": "",
    "Status-Status": "",
  };
  host.inspect = (script) => {
    const [, output] = Object.entries(answers).find(([part]) => script.includes(part))!;
    return Promise.resolve({ code: 0, output });
  };
  return host;
}

Deno.test("updates: an old list lets a check fail but not pass, unless list_age allows it", async () => {
  const old = (suite: string) =>
    `error: apt last refreshed the repository http://x ${suite} 8d ago; refresh it, or allow that ` +
    "age with list_age";
  const subject = "updates (apt, by lists of 8d ago)";
  await assertOutcomes("updates", {
    host: withApt([8, 7], ["bash"]),
    cases: [
      [{ security: 0 }, "pass"],
      [{ pending: "<=1" }, old("main")],
      [{ pending: "<=1", list_age: "<30d" }, "pass"],
      [{ pending: 0 }, `${subject}: pending is 1 (bash), expected 0`],
      [
        { pending: ">=0", list_age: "<1d" },
        `${subject}: list_age is 8d (http://x main), expected <1d`,
      ],
    ],
  });
  await assertOutcomes("updates", {
    host: withApt([0, 8], []),
    cases: [[{ security: 0 }, old("main-security")]],
  });
});

Deno.test("updates: a query is repeated if a refresh has removed the cache that it was building", async () => {
  const lost = "E: Problem renaming the file /var/cache/apt/pkgcache.bin.EnrWp6";
  const failure = (cause) => `error: apt cannot list the pending updates: ${cause}`;
  const rows = [
    [[lost, lost], "pass"],
    [[lost, lost, lost], failure(lost)],
    [["E: x"], failure("E: x")],
  ];
  for (const [errors, expected] of rows) {
    const host = withApt([0, 0], []);
    const { inspect } = host;
    host.inspect = (script) =>
      script.includes("dist-upgrade") && errors.length > 0
        ? Promise.resolve({ code: 100, output: `\x1e${errors.pop()}` })
        : inspect(script);
    await assertOutcomes("updates", { host, cases: [[{ pending: 0 }, expected]] });
  }
});

Deno.test("updates: ten packages are named, and more are indicated", async () => {
  for (const [names, more] of [["abcdefghij", ""], ["abcdefghijk", ", …"]] as const) {
    const reason = `updates (apt, by lists of 3d ago): pending is ${names.length} ` +
      `(a, b, c, d, e, f, g, h, i, j${more}), expected 0`;
    await assertOutcomes("updates", {
      host: withApt([3, 3], names),
      cases: [[{ pending: 0 }, reason]],
    });
  }
});

Deno.test("updates: exclude refuses a regular expression", () =>
  assertRefused([[
    "updates",
    "exclude",
    "pg-.+",
    'is "pg-.+", which looks like a regular expression; expected wildcards, such as "pg-*"',
  ]]));

table("updates", {}, { kept: [] }, [
  [{ security: 0 }, {}, ["patch security"]],
  [{ pending: 0, exclude: "a*", autoremove: true }, {}, ["patch all --exclude=a* --autoremove"]],
]);

Deno.test("updates: a changed codename is skipped with skip_unavailable", async () => {
  const host = withApt([0, 0], []);
  const { inspect } = host;
  host.inspect = (script) =>
    script.includes("unavailable-repositories")
      ? Promise.resolve({ code: 0, output: "http://x main\nhttp://x main (changed)\n" })
      : script.includes("dist-upgrade")
      ? Promise.resolve({ code: 0, output: "Inst bash [1] (2)\n" })
      : inspect(script);
  const fields = { pending: 0, skip_unavailable: true, repair: true };
  const context = { host, signal: new AbortController().signal };
  assertEquals((await checkType("updates")!.probe(fields, context)).status, "fail");
});
