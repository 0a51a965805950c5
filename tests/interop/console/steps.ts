/** The steps of a user in the browser, all by keyboard. */

import type { Page } from "playwright-core";

export const dialog = (page: Page) => page.getByRole("dialog");
export const press = (page: Page, name: string | RegExp) =>
  page.getByRole("button", { name, exact: true }).first().press("Enter");
export const shows = (page: Page, selector: string, text: string | RegExp) =>
  page.locator(selector).filter({ hasText: text }).first().waitFor();

/** Resolves when the previous page is gone. */
export async function go(page: Page, hash: string): Promise<void> {
  await page.evaluate((hash) =>
    new Promise((resolve) => {
      location.hash = hash;
      requestAnimationFrame(() => setTimeout(resolve));
    }), hash);
}

/** Fills the open dialog and presses one of its buttons. */
export async function submit(
  page: Page,
  action: string,
  fields: Readonly<Record<string, string>> = {},
): Promise<void> {
  for (const [label, text] of Object.entries(fields)) {
    const field = dialog(page).getByLabel(label, { exact: true });
    await (await field.evaluate((one) => one.tagName) === "SELECT"
      ? field.selectOption(text)
      : field.fill(text));
  }
  // A dialog that shows a plan enables its button when the plan has arrived.
  await dialog(page).getByRole("button", { name: action, exact: true, disabled: false }).press("Enter");
}

export async function logIn(page: Page, name: string, password: string): Promise<void> {
  await page.getByLabel("Name").fill(name);
  await page.getByLabel("Password").fill(password);
  await page.keyboard.press("Enter");
}

/** The texts in the columns `heads` of a table, row by row; none if the page has no such table. */
export function rowsOf(page: Page, table: string, heads: readonly string[]): Promise<string[][]> {
  return page.getByRole("region", { name: table, exact: true }).locator("tr").evaluateAll((rows, heads) => {
    const [names = [], ...texts] = rows.map((row) => [...row.children].map((cell) => cell.textContent));
    return texts.map((cells) => heads.map((head) => cells[names.indexOf(head)]!));
  }, heads);
}
