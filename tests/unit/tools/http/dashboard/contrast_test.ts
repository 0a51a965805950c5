/** Every text of the dashboard can be read: WCAG 2.2, 1.4.3 wants a contrast of 4.5 between a text and its ground. */

import assert from "node:assert/strict";
import { files } from "../../../../../src/package/dashboard.ts";

const style = Deno.readTextFileSync(
  new URL("../../../../../src/tools/http/dashboard/client/style/base.css", import.meta.url),
);

/** The colours of both themes. */
function themes(): Map<string, string>[] {
  const colours = [...style.matchAll(/--([\w-]+): light-dark\((#[0-9a-f]{6}), (#[0-9a-f]{6})\)/g)];
  return [2, 3].map((theme) => new Map(colours.map((match) => [match[1]!, match[theme]!])));
}

/** Relative luminance, as WCAG defines it. */
function luminance(hex: string): number {
  const [red, green, blue] = [1, 3, 5].map((at) => {
    const part = parseInt(hex.slice(at, at + 2), 16) / 255;
    return part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4;
  });
  return 0.2126 * red! + 0.7152 * green! + 0.0722 * blue!;
}

function contrast(one: string, other: string): number {
  const [light, dark] = [luminance(one), luminance(other)].sort((a, b) => b - a);
  return (light! + 0.05) / (dark! + 0.05);
}

const grounds = ["ground", "surface", "sunken"];
const pairs = [
  ...["ink", "ink-2", "accent"].flatMap((text) => grounds.map((ground) => [text, ground] as const)),
  ["accent", "accent-soft"],
  ["accent-ink", "accent"],
  ["good", "good-soft"],
  ["warn", "warn-soft"],
  ["bad", "bad-soft"],
  ["bad", "surface"],
  ["warn", "surface"],
  ["surface", "bad"],
] as const;

Deno.test("text colours have a contrast ratio of at least 4.5:1 against their backgrounds, in the light and dark themes", () => {
  for (const colours of themes()) {
    for (const [text, ground] of pairs) {
      const ratio = contrast(colours.get(text)!, colours.get(ground)!);
      assert(
        ratio >= 4.5,
        `--${text} ${colours.get(text)} on --${ground} ${colours.get(ground)}: ${ratio.toFixed(2)}`,
      );
    }
  }
});

Deno.test("the stylesheet sets the same dark theme variables for prefers-color-scheme and data-theme, without using light-dark()", () => {
  const sheet = files["app.css"]!.replaceAll(/\s|"|;(?=\s*\})/g, "");
  assert.doesNotMatch(sheet, /light-dark\(/);
  const dark = "--light:;--dark:initial";
  assert(sheet.includes(`@media(prefers-color-scheme:dark){:root{${dark}}}`));
  assert(sheet.includes(`:root[data-theme=dark]{${dark}}`));
});
