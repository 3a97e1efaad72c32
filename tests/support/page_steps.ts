/**
 * The steps that the tests of the page share.
 * @module
 */
import { assertEquals } from "@std/assert";
import axe from "npm:axe-core@4.14.2";
import type { Page } from "./browser.ts";

/** The time that a step may take. */
export const TIMEOUT_MS = 90_000;

/** Waits until the page shows a text. */
export function see(page: Page, text: string | RegExp): Promise<void> {
  return page.getByText(text).first().waitFor();
}

/** Clicks the first button with a name. */
export function press(page: Page, name: string, where = "main"): Promise<void> {
  return page.locator(where).getByRole("button", { name, exact: true }).first().click();
}

/** Asserts that axe-core finds nothing, that markup has stayed text, and that the page fits. */
export async function audit(page: Page): Promise<void> {
  await page.locator(".loading").first().waitFor({ state: "detached" });
  for (const [colorScheme, width] of [["dark", 390], ["light", 1400]] as const) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 900 });
    const where = `${page.url()} in ${colorScheme}`;
    if (!await page.evaluate("'axe' in globalThis")) await page.evaluate(axe.source);
    const { violations }: axe.AxeResults = await page.evaluate(
      "axe.run({ preload: false, resultTypes: ['violations'] })",
    );
    const found = violations.flatMap(({ id, nodes }) => nodes.map(({ html }) => `${id}: ${html}`));
    assertEquals(found, [], where);
    assertEquals(await page.evaluate("document.documentElement.scrollWidth"), width, where);
  }
  assertEquals(await page.locator("marquee").count(), 0, page.url());
}
