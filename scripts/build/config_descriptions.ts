/**
 * Leaves the descriptions of configs out of the built client, which users bundle. The client needs the tables for the
 * types of values, and gets the descriptions from the brokers.
 */

import type { Plugin } from "rolldown";

/** A row's name, the function that builds it, and the string literals of its first argument. */
const DESCRIBED_ROW =
  /^( {2}"[\w.]+": \w+\()\s*(?:"(?:[^"\\\n]|\\.)*" \+\s*)*"(?:[^"\\\n]|\\.)*\."(?=\s*[,)])/gm;

export const withoutConfigDescriptions: Plugin = {
  name: "without config descriptions",
  transform(code, id) {
    return /[/\\]config[/\\]table[/\\]/.test(id) ? code.replace(DESCRIBED_ROW, '$1""') : null;
  },
};
