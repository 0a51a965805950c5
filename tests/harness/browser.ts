/** A browser for the tests of the dashboard. Whatever the page complains about is kept, for the test to look at. */

import { type Browser, chromium, type Page } from "playwright-core";
import type { Requirement } from "./requires.ts";

/** The headless shell needs a third of the processor time of the whole browser. */
const names = ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"];

/** The browser's path; null where there is none. */
export function findBrowser(): string | null {
  const chosen = Deno.env.get("SLUICE_CHROMIUM");
  if (chosen !== undefined) return chosen;
  const found = names.find((name) => onPath(name));
  return found === undefined ? null : onPath(found);
}

export const BROWSER: Requirement = {
  name: "Chromium",
  remedy: "apt-get install chromium-headless-shell, or set SLUICE_CHROMIUM to its path",
  isMet: () => findBrowser() !== null,
};

function onPath(name: string): string | null {
  for (const directory of (Deno.env.get("PATH") ?? "").split(":")) {
    try {
      if (Deno.statSync(`${directory}/${name}`).isFile) return `${directory}/${name}`;
    } catch {
      // It is in another directory, or nowhere.
    }
  }
  return null;
}

/** How a page is shown. */
export interface Window {
  readonly width: number;
  readonly height: number;
  readonly colours: "light" | "dark";
  /** The browser's time zone; UTC by default. */
  readonly zone?: string;
}

const wideWindow: Window = { width: 1440, height: 900, colours: "light" };

/** A page, with what went wrong on it: errors on the console, uncaught ones, and breaches of its policy. */
export interface WatchedPage {
  readonly page: Page;
  readonly complaints: string[];
  /** Bytes that came over the wire, streams left out. */
  bytes(): Promise<number>;
  /** Changes the window, which is much cheaper than another page. */
  resize(window?: Window): Promise<void>;
}

export class TestBrowser implements AsyncDisposable {
  readonly #browser: Browser;

  private constructor(browser: Browser) {
    this.#browser = browser;
  }

  static async open(executablePath: string): Promise<TestBrowser> {
    // Containers have no user namespaces to build the sandbox from.
    return new TestBrowser(
      await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] }),
    );
  }

  async show({ width, height, colours, zone = "UTC" }: Window = wideWindow): Promise<WatchedPage> {
    // Without a graphics card, an animation takes much of a core.
    const page = await this.#browser.newPage({
      viewport: { width, height },
      colorScheme: colours,
      timezoneId: zone,
      reducedMotion: "reduce",
    });
    page.setDefaultTimeout(60_000);
    const complaints: string[] = [];
    const sizes: Promise<number>[] = [];
    page.on("console", (message) => {
      if (message.type() === "error" || message.type() === "warning") complaints.push(message.text());
    });
    page.on("pageerror", (error) => complaints.push(String(error.stack ?? error)));
    page.on("requestfinished", (request) => {
      sizes.push(request.sizes().then((size) => size.responseBodySize + size.responseHeadersSize, () => 0));
    });
    await page.addInitScript(() => {
      addEventListener("securitypolicyviolation", (event) => {
        console.error(`policy: ${event.violatedDirective} refuses ${event.blockedURI}`);
      });
    });
    const bytes = async () => (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0);
    const resize = async ({ width, height, colours }: Window = wideWindow) => {
      await page.setViewportSize({ width, height });
      await page.emulateMedia({ colorScheme: colours });
    };
    return { page, complaints, bytes, resize };
  }

  /** Opens tabs of one profile, which share their connections. */
  async showTabs(count: number): Promise<Page[]> {
    const context = await this.#browser.newContext({ reducedMotion: "reduce" });
    context.setDefaultTimeout(60_000);
    return await Promise.all(Array.from({ length: count }, () => context.newPage()));
  }

  async closePages(): Promise<void> {
    await Promise.all(this.#browser.contexts().map((context) => context.close()));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#browser.close();
  }
}

/**
 * One browser for all tests of a file, which starts at its first use. A test borrows it with `await using`, and its
 * pages close when the test ends. Pages have profiles of their own, so tests share no cookies, storage or connections.
 */
export function sharedBrowser(): () => Promise<Pick<TestBrowser, "show" | "showTabs"> & AsyncDisposable> {
  let opened: TestBrowser | undefined;
  Deno.test.afterAll(() => opened?.[Symbol.asyncDispose]());
  return async () => {
    const browser = opened ??= await TestBrowser.open(findBrowser()!);
    return {
      show: (window) => browser.show(window),
      showTabs: (count) => browser.showTabs(count),
      [Symbol.asyncDispose]: () => browser.closePages(),
    };
  };
}
