/** Reads and writes the XML of S3, which has no attributes that matter. */

import { parseXml, XmlElement } from "@rgrove/parse-xml";

export type { XmlElement };

/** Returns the root element; null if `text` is not a complete XML document, like many pages of a proxy. */
export function rootOf(text: string): XmlElement | null {
  try {
    // S3 sends white space to keep the connection of a slow request open.
    return parseXml(text.trim()).root;
  } catch {
    return null;
  }
}

/** Returns the outermost elements named `name` below `parent`. */
export function elementsIn(parent: XmlElement | null, name: string): XmlElement[] {
  return (parent?.children ?? []).flatMap((child) =>
    child instanceof XmlElement ? child.name === name ? [child] : elementsIn(child, name) : []
  );
}

/** Returns the text of the first element named `name`; undefined if there is none, or it is empty. */
export function textIn(parent: XmlElement | null, name: string): string | undefined {
  return elementsIn(parent, name)[0]?.text || undefined;
}

/** Escapes the text of an element in a request. */
export function escaped(text: string): string {
  return text.replace(/[<>&\r\n]/g, (character) => `&#${character.charCodeAt(0)};`);
}
