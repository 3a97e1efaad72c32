import { assertEquals } from "@std/assert";
import { packTemplate } from "../checks/templates/packed.ts";
import { fileDifferences } from "./managed_files.ts";

function kept(text, port) {
  const variables = [{ target: {}, values: { port } }];
  const content = packTemplate({ file: "shop.tmpl", text, variables });
  return [{ name: "conf", type: "file_equals", fields: { path: "/etc/shop", content } }];
}

Deno.test("the difference of a template has its changed lines and values", async () => {
  const difference = await fileDifferences(kept("a\nb\n", 80), kept("a\nc\n", 81));
  assertEquals(difference.match(/[-+](?:[a-z]).*/g), [
    "-b",
    "-vars.port = 80",
    "+c",
    "+vars.port = 81",
  ]);
});

Deno.test("the heading of a file names a variable without its values by target", () => {
  const path = '/etc/{{vars.v ("default": null, "target a=(b)": 14) | default "(c)"}}/d (e)';
  const [before, after] = ["a\n", "b\n"]
    .map((content) => [{ name: "conf", type: "file_equals", fields: { path, content } }]);
  assertEquals(
    fileDifferences(before, after).split("\n")[0],
    'file /etc/{{vars.v | default "(c)"}}/d (e) of check conf:',
  );
});
