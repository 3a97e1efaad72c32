import { assertEquals } from "@std/assert";
import { withDependencies, withVersions } from "../packages/transaction.ts";
import { SharedCalls } from "./shared_calls.ts";

/** Runs calls such as `install a` together. Resolves with the transactions, and the status of each call. */
async function share(
  lines: string[],
  answer: (call: string) => number,
  options = {},
): Promise<[string[], number[]]> {
  const calls = new SharedCalls({ after: () => () => {} }, options);
  const made: string[] = [];
  const runShell = (shell: string) => {
    made.push(/^\(set -- (.*)/.exec(shell)[1].replaceAll("'", ""));
    return Promise.resolve({ end: { type: "exited", code: answer(made.at(-1)) }, output: "" });
  };
  const ended = lines.map(() => calls.enter()).map((each, index) => {
    const words = lines[index].split(" ");
    return each.run({ command: words.slice(0, -1), operands: words.slice(-1) }, runShell);
  });
  return [made, (await Promise.all(ended)).map(({ result }) => result.end.code)];
}

Deno.test("installations with equal options share a transaction, and so do removals", async () => {
  assertEquals(
    await share(
      ["purge d", "install b", "install --recommends=0 c", "install a", "remove e"],
      () => 0,
    ),
    [["install a b", "install --recommends=0 c", "purge d --and remove e"], [0, 0, 0, 0, 0]],
  );
});

Deno.test("a broken package fails only its own check, and runs alone once", async () => {
  assertEquals(
    await share(["install a", "install b", "remove c"], (call) => / a/.test(call) ? 1 : 0),
    [["install a b", "install a", "install b", "remove c"], [1, 0, 0]],
  );
});

Deno.test("providers are swapped in one transaction, also beside refused checks", async () => {
  const [made, statuses] = await share(
    ["install new", "install bad", "remove needed", "remove old"],
    (call) => call === "install new --and remove old" ? 0 : 65,
  );
  assertEquals(statuses, [0, 65, 65, 0], made.join("\n"));
});

Deno.test("a dry run asks for a transaction together with those before it", async () => {
  const [made] = await share(["install a", "remove b"], () => 0, { isDryRun: true });
  assertEquals(made, ["install a --dry-run", "remove b --and install a --dry-run"]);
});

Deno.test("the words of a repair name upgrades first, and the versions of the resolver", () => {
  const call = { words: "install app 2-1, g++ 1:5-1", done: "" };
  const changes = [..."abcde"].map((name) => `${name} 1 (new)`).concat("libc 1 -> 2");
  assertEquals(
    withDependencies(withVersions(call, ["app 1-1 (new)", "g++ 5-1 (new)"]), changes, false).words,
    "install app 1-1, g++ 1:5-1 with libc 1 -> 2, a 1, b 1, c 1 and 2 more",
  );
});
