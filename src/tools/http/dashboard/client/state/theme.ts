/** The colour scheme. The system's scheme is used until the user chooses another one. */

import { signal } from "@preact/signals";

export type Theme = "system" | "light" | "dark";

const KEY = "sluice.theme";

function stored(): Theme {
  try {
    const value = localStorage.getItem(KEY);
    return value === "light" || value === "dark" ? value : "system";
  } catch {
    return "system";
  }
}

export const theme = signal<Theme>("system");

/** A counter that increases when the colour scheme changes, so that canvas drawings can be repainted. */
export const colours = signal(0);

export function chooseTheme(next: Theme): void {
  theme.value = next;
  if (next === "system") delete document.documentElement.dataset["theme"];
  else document.documentElement.dataset["theme"] = next;
  try {
    if (next === "system") localStorage.removeItem(KEY);
    else localStorage.setItem(KEY, next);
  } catch {
    // The browser's storage is unavailable. The chosen colours still apply until the user leaves the page.
  }
  colours.value++;
}

export function startTheme(): void {
  chooseTheme(stored());
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => colours.value++);
}

/**
 * Reads a CSS colour variable, such as `--water`. The value works on a canvas, because the build replaces
 * `light-dark()` with plain colours.
 */
export function colour(name: string): string {
  return getComputedStyle(document.documentElement).getPropertyValue(name).trim();
}
