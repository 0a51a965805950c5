/** `deno run -A scripts/generate/screenshot.ts`: takes the README's picture of the dashboard of `sluice demo`. Needs Chromium. */

import { findBrowser, TestBrowser } from "../../tests/harness/browser.ts";
import { DemoProcess } from "../../tests/harness/demo.ts";
import { root } from "../checks/check.ts";

/** The charts need some history, in milliseconds. */
const HISTORY_MS = 150_000;

if (import.meta.main) {
  const path = findBrowser();
  if (path === null) throw new Error("missing browser; expected chromium on the PATH, or SLUICE_CHROMIUM");
  await using demo = await DemoProcess.start();
  await new Promise((resolve) => setTimeout(resolve, HISTORY_MS));
  await using browser = await TestBrowser.open(path);
  const { page, complaints } = await browser.show({ width: 1440, height: 428, colours: "light" });
  await page.goto(demo.url);
  await page.locator("canvas").first().waitFor();
  await page.waitForTimeout(3_000);
  // Fail instead of showing an unhealthy cluster. The machine must be idle, or the charts have gaps.
  await page.getByText("every replica in sync").waitFor();
  if (complaints.length > 0) throw new Error(`the page has errors: ${complaints.join("; ")}`);
  await page.screenshot({ path: `${root}.github/dashboard.png` });
}
