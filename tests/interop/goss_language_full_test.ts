/** Templates and matchers mean what they mean for the real Goss. */
import { assertEquals, assertGreater } from "@std/assert";
import { join } from "@std/path";
import type { FieldValue } from "../../lib/model/check.ts";
import { compileMatcher } from "../../lib/checks/matching/matchers/registry.ts";
import { CheckFileError, HostError, UsageError } from "../../lib/base/errors.ts";
import { renderTemplate } from "../../lib/base/go_templates/template.ts";
import { missingForGo } from "../support/go_tools.ts";
import { randomMatcher, randomValue } from "./support/goss_matchers.ts";
import { randomTemplate, TEMPLATE_VARS } from "./support/goss_templates.ts";
import { askGoss, type GossAnswer } from "./support/real_goss.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";
import { SeededRandom } from "../sim/simulator/time.ts";

const TEMPLATES = 3_000;
const MATCHERS = 5_000;
const ENVIRONMENT = { GOSSIPCHECK_OS: "debian" };
const missing = await missingForGo();
const needs = missing === undefined ? "" : ` (needs ${missing})`;

/** The text; `undefined` if the template has an error. */
function render(template: string): string | undefined {
  try {
    return renderTemplate(template, { vars: TEMPLATE_VARS, env: ENVIRONMENT });
  } catch (error) {
    if (error instanceof CheckFileError) return undefined;
    throw error;
  }
}

function textOf({ text = "", error }: GossAnswer): string | undefined {
  return error !== undefined ? undefined : text;
}

Deno.test({
  name: `random templates give what the real Goss gives${needs}`,
  ignore: missing !== undefined,
  async fn() {
    const random = new SeededRandom("goss templates");
    const templates = Array.from({ length: TEMPLATES }, () => randomTemplate(random));
    const vars = Object.entries(TEMPLATE_VARS)
      .map(([name, value]) => `${name}: ${JSON.stringify(value)}\n`).join("");
    const answers = await askGoss(
      templates.map((template) => ({ template, vars, env: ENVIRONMENT })),
    );
    let rendered = 0;
    for (const [index, template] of templates.entries()) {
      const text = textOf(answers[index]!);
      assertEquals(render(template), text, template);
      if (text !== undefined) rendered++;
    }
    assertGreater(rendered, TEMPLATES / 2);
  },
});

function decide(matches: FieldValue, content: FieldValue): "pass" | "fail" | "error" {
  try {
    return compileMatcher(matches).matches(content) ? "pass" : "fail";
  } catch (error) {
    if (error instanceof HostError || error instanceof UsageError) return "error";
    throw error;
  }
}

Deno.test({
  name: `random matchers decide as those of the real Goss${needs}`,
  ignore: missing !== undefined,
  fn: () =>
    inTemporaryFolder(async (folder) => {
      const random = new SeededRandom("goss matchers");
      const cases = Array.from({ length: MATCHERS }, () => {
        const content = randomValue(random);
        return { content, matches: randomMatcher(random, content) };
      });
      const spec = join(folder, "goss.yaml");
      await Deno.writeTextFile(
        spec,
        JSON.stringify({ matching: Object.fromEntries(cases.entries()) }),
      );
      const [answer] = await askGoss([{ spec, validate: true }]);
      const results = answer?.report?.results ?? [];
      assertEquals([answer?.error, results.length], [undefined, cases.length]);
      // What Goss cannot compare has no verdict.
      for (const result of results.filter(({ err }) => err === null)) {
        const { content, matches } = cases[Number(result["resource-id"])]!;
        const verdict = result.successful ? "pass" : "fail";
        assertEquals(decide(matches, content), verdict, result["summary-line"]);
      }
    }),
});
