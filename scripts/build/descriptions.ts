/**
 * Leaves the descriptions of configs and of admin operations out of the built client, which users bundle. The client
 * needs these declarations only for the types of values. It gets the descriptions of configs from the brokers, and its
 * type declarations have those of the operations. It serves no HTTP, so their routes and tags are left out too.
 */

import type { Plugin } from "rolldown";

/** String literals that are joined with "+", without the last quote. */
const TEXT = String.raw`\s*(?:"(?:[^"\\\n]|\\.)*" \+\s*)*"(?:[^"\\\n]|\\.)*`;
/** A row's name, the function that builds it, and its first argument. */
const DESCRIBED_ROW = new RegExp(String.raw`^( {2}"[\w.]+": \w+\()${TEXT}\."(?=\s*[,)])`, "gm");
const DESCRIBING_FIELD = new RegExp(String.raw`\b((?:description|summary):)${TEXT}"(?=\s*[,}])`, "g");
const HTTP_FIELD = /^ +(route|tag): "[^"]*",$/gm;

export const withoutDescriptions: Plugin = {
  name: "without descriptions",
  transform(code, id) {
    if (/[/\\]config[/\\]table[/\\]/.test(id)) return code.replace(DESCRIBED_ROW, '$1""');
    if (!/[/\\]src[/\\]tools[/\\]admin[/\\]/.test(id)) return null;
    return code.replace(DESCRIBING_FIELD, '$1""').replace(HTTP_FIELD, "");
  },
};
