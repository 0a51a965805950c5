/** The checks that every page of the dashboard must pass in a browser. */

import assert from "node:assert/strict";
import axe from "axe-core";
import type { Page } from "playwright-core";

/** The elements that a user can operate. */
const CONTROLS =
  "a[href], button:enabled, input:enabled, select:enabled, textarea:enabled, summary, [tabindex='0']";

/**
 * The page fits its window, and hostile text has stayed text: it has made no image, and its control characters are
 * escaped.
 */
export async function fitsAndEscapes(page: Page): Promise<void> {
  const found = await page.evaluate(() => ({
    beyond: [document.documentElement, ...document.querySelectorAll("dialog")]
      .reduce((sum, one) => sum + one.scrollWidth - one.clientWidth, 0),
    injected: document.querySelectorAll("main img").length,
    unescaped: `${document.title} ${document.body.textContent}`.match(/.{0,90}\u202e/g),
  }));
  assert.deepEqual(
    found,
    { beyond: 0, injected: 0, unescaped: null },
    `${page.url()}: ${JSON.stringify(found)}`,
  );
}

/** axe-core finds nothing in the elements that `selector` matches, by default in the whole page. */
export async function passesAxe(page: Page, selector = "html"): Promise<void> {
  if (!await page.evaluate(() => "axe" in globalThis)) await page.evaluate(`${axe.source}; 0`);
  const violations = await page.evaluate(async (selector) => {
    const { violations } = await (globalThis as unknown as { axe: typeof axe }).axe.run(selector, {
      resultTypes: ["violations"],
    });
    return violations.map(({ id, nodes }) => `${id}: ${nodes[0]!.html.slice(0, 200)}`);
  }, selector);
  assert.deepEqual(violations, [], `${page.url()}: ${violations.join("\n")}`);
}

/**
 * The Tab key reaches every control in the element that `selector` matches, and each shows its focus within the window.
 * Nothing else looks clickable, except in a picture, whose links must be repeated as text.
 */
export async function worksByKeyboard(page: Page, selector: string): Promise<void> {
  const walk = await page.evaluateHandle(([selector, CONTROLS]) => {
    const root = document.querySelector<HTMLElement>(selector)!;
    const controls = [...root.querySelectorAll(CONTROLS)].filter((one) => one.checkVisibility());
    const unreached = new Set(controls);
    const faults = [...root.querySelectorAll("*")]
      .filter((one) => getComputedStyle(one).cursor === "pointer" && one.querySelector(CONTROLS) === null)
      .filter((one) =>
        one.closest(`a, button, label, summary, [role=img], :disabled, tr:has(button)`) === null &&
        !one.matches(CONTROLS)
      )
      .map((one) => `only for a mouse: ${one.outerHTML}`);
    let height = 0;
    const onPress = () => height = root.scrollHeight;
    const onFocus = () => {
      const one = document.activeElement!;
      // Content that arrives during a press can push the control away. A later round then judges it.
      if (root.scrollHeight !== height || !unreached.delete(one)) return;
      const { top, bottom, left, right } = one.getBoundingClientRect();
      const isInSight = bottom > 0 && top < innerHeight && right > 0 && left < innerWidth;
      if (!isInSight || getComputedStyle(one).outlineStyle === "none") {
        faults.push(`hidden focus: ${one.outerHTML}`);
      }
    };
    addEventListener("keydown", onPress, true);
    addEventListener("keyup", onFocus);
    // The walk begins before the first control.
    root.tabIndex = -1;
    root.focus();
    root.removeAttribute("tabindex");
    // A live page may have removed a control meanwhile.
    const left = () => [...unreached].filter((one) => one.isConnected);
    const end = () => {
      removeEventListener("keydown", onPress, true);
      removeEventListener("keyup", onFocus);
      return [...faults, ...left().map((one) => `not reached: ${one.outerHTML}`)].map((one) =>
        one.slice(0, 200)
      );
    };
    return { left, end };
  }, [selector, CONTROLS] as const);
  // Some controls take several presses, such as a field for a time, so the walk has a few rounds.
  for (
    let round = 0, presses;
    round < 10 && (presses = await walk.evaluate(({ left }) => left().length)) > 0;
    round++
  ) {
    while (presses-- > 0) await page.keyboard.press("Tab");
  }
  const faults = await walk.evaluate(({ end }) => end());
  assert.deepEqual(faults, [], `${page.url()}: ${faults.join("\n")}`);
}

/** All checks, for the content of a page or for its open dialog. */
export async function isSound(page: Page, part: "main" | "dialog" = "main"): Promise<void> {
  await fitsAndEscapes(page);
  await passesAxe(page, part === "main" ? "html" : part);
  await worksByKeyboard(page, part);
}
