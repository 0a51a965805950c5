/**
 * Builds the dashboard's files from src/tools/http/dashboard/client. This is the module `#dashboard` of a node that runs from
 * the sources, which imports it for its first visitor. An executable or a built package has the result instead: see
 * scripts/build/dashboard.ts.
 */

import { bundleScript, bundleStyle, readText } from "../common/platform/adapters/browser_bundle.ts";

const source = (name: string) => new URL(`../tools/http/dashboard/client/${name}`, import.meta.url);

/**
 * Replaces `light-dark()`, which a canvas and older browsers do not know. Of the two variables one is empty, and the
 * other is `initial` and so gives its fallback.
 */
function withPlainColours(sheet: string): string {
  const light = "--light: initial; --dark: ;";
  const dark = "--light: ; --dark: initial;";
  return `${sheet.replaceAll(/light-dark\((#\w+), (#\w+)\)/g, "var(--light, $1)var(--dark, $2)")}
:root { ${light} }
@media (prefers-color-scheme: dark) { :root { ${dark} } }
:root[data-theme="light"] { ${light} }
:root[data-theme="dark"] { ${dark} }
`;
}

/** The dashboard's files by name, each before those that refer to it. */
export const files: Readonly<Record<string, string>> = {
  "plot.js": await bundleScript(source("plot.ts")),
  "text_tools.js": await bundleScript(source("text_tools.ts")),
  "app.js": await bundleScript(source("app.tsx")),
  "app.css": withPlainColours(bundleStyle(source("app.css"))),
  "icon.svg": readText(source("icon.svg")).trim(),
  "index.html": readText(source("index.html")),
};
