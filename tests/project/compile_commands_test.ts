/** Each `deno compile` that a document shows is as safe as the build. */
import { assertEquals, assertGreater } from "@std/assert";
import { COMPILE_SAFETY_FLAGS } from "../../scripts/build/compile_flags.ts";
import { PROJECT } from "../support/programs.ts";

function listDocuments(folder: string, isDeep: boolean): string[] {
  return [...Deno.readDirSync(folder)].flatMap(({ name, isDirectory }) => {
    if (isDirectory) return isDeep ? listDocuments(`${folder}${name}/`, true) : [];
    return name.endsWith(".md") ? [folder + name] : [];
  });
}

Deno.test("each documented deno compile has the safety flags of the build", () => {
  const documents = [
    ...listDocuments(PROJECT, false),
    ...["docs/", "examples/"].flatMap((folder) => listDocuments(PROJECT + folder, true)),
  ];
  const commands = documents.flatMap((path) =>
    Deno.readTextFileSync(path).replaceAll("\\\n", " ").match(/\bdeno\S* compile [^`\n]*\.ts\b/g) ??
      []
  );
  assertGreater(commands.length, 3);
  const required = ["--no-code-cache", ...COMPILE_SAFETY_FLAGS];
  const isUnsafe = (command: string) => required.some((flag) => !command.split(" ").includes(flag));
  assertEquals(commands.filter(isUnsafe), []);
});
