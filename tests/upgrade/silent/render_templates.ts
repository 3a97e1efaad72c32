/**
 * Runs in the folder of a release, and so with its import map. Reads `{ texts, variables }` from stdin, and
 * prints what each template gives: its text, or that it is refused.
 */
import { print } from "../../../scripts/print.ts";

const { renderFile } = await import(`${Deno.cwd()}/lib/checks/templates/render.ts`);
const { texts, variables } = await new Response(Deno.stdin.readable).json();
const values = { node: new Map([["name", "a"]]), facts: new Map([["memory", "4G"]]) };
print(JSON.stringify(texts.map((text) => {
  const template = { file: "t", text, variables: [structuredClone(variables)] };
  try {
    const rendering = { template, values, members: [] };
    return [text, JSON.stringify(renderFile(rendering))];
  } catch {
    return [text, "an error"];
  }
})));
