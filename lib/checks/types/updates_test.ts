/** The check type `updates`, by what its script prints. */
import { assertOutcomes, assertRefused } from "../../../tests/support/check_cases.ts";
import { FakeHost } from "../../../tests/support/fake_host.ts";

const NUMBER = 'expected a comparison such as ">=5"';

Deno.test("updates: bad values are refused", () =>
  assertRefused([
    ["updates", "pending", "many", `is "many"; ${NUMBER}`],
    ["updates", "security", "<5%", `is "<5%"; ${NUMBER}`],
    ["updates", "list_age", "7", 'is "7"; expected a comparison such as "<30s"'],
  ]));

Deno.test("updates: pending ones, those for security, and the age of the lists", async () => {
  const host = new FakeHost();
  const updates = "update bash\nupdate openssl\nsecurity openssl\n";
  host.inspections.set("security", `apt 7200\n${updates}`).set("all", `apt 7200\n${updates}`);
  const subject = "updates (apt, by lists of 2h ago)";
  await assertOutcomes("updates", {
    host,
    cases: [
      [{ pending: "<=2", security: 1, list_age: "<1d" }, "pass"],
      [{ pending: 0 }, `${subject}: pending is 2 (bash, openssl), expected 0`],
      [{ security: 0, pending: 2 }, `${subject}: security is 1 (openssl), expected 0`],
      [{ pending: 2, list_age: "<1h" }, `${subject}: list_age is 2h, expected <1h`],
    ],
  });
});

Deno.test("updates: what is not known is an error", async () => {
  const host = new FakeHost();
  const undecided = async (
    output: string,
    { code = 0, reason }: { code?: number; reason: string },
  ) => {
    host.inspections.set("security", { code, output });
    await assertOutcomes("updates", { host, cases: [[{ security: 0 }, `error: ${reason}`]] });
  };
  const old = `${8 * 86_400}`;
  await undecided(`apt ${old}\n`, {
    reason: "the lists of apt are 8d old; refresh them, or allow their age with list_age",
  });
  await undecided("apk 60\nupdate musl\n", {
    reason: "the repositories of apk do not say which updates are for security",
  });
  await undecided("dnf 60\nupdate bash\n", {
    reason: "the repositories of dnf do not say which updates are for security",
  });
  await undecided("dnf 1\n", { code: 1, reason: "dnf cannot list the pending updates" });
  await undecided("apt 1\n", { code: 4, reason: "apt has no lists of packages; refresh them" });
  await undecided("", {
    code: 3,
    reason: "this host has no package manager; expected apt, dnf, yum, zypper, apk or pacman",
  });
  host.inspections.set("security", "dnf 60\nupdate bash\nsecurity\n");
  host.inspections.set("all", `apt ${old}\nupdate bash\n`);
  await assertOutcomes("updates", {
    host,
    cases: [
      [{ security: 0 }, "pass"],
      [{ pending: 1, list_age: "<30d" }, "pass"],
      [{ pending: 0 }, "updates (apt, by lists of 8d ago): pending is 1 (bash), expected 0"],
    ],
  });
});

Deno.test("updates: ten packages are named, and more are indicated", async () => {
  const host = new FakeHost();
  for (const [names, more] of [["abcdefghij", ""], ["abcdefghijk", ", …"]] as const) {
    host.inspections.set("all", `apt 7200\n${names.replaceAll(/./g, "update $&\n")}`);
    const reason = `updates (apt, by lists of 2h ago): pending is ${names.length} ` +
      `(a, b, c, d, e, f, g, h, i, j${more}), expected 0`;
    await assertOutcomes("updates", { host, cases: [[{ pending: 0 }, reason]] });
  }
});
