/** Reads and writes the XML of S3, which has little markup and no attributes that matter. */

/** Returns the unescaped text of all XML elements named `name`. */
export function elementsIn(xml: string, name: string): string[] {
  return sectionsIn(xml, name).map(unescaped);
}

/** Returns the raw inner XML of all elements named `name`. */
export function sectionsIn(xml: string, name: string): string[] {
  return [...xml.matchAll(new RegExp(`<${name}(?:\\s[^<>]*[^<>/])?>(.*?)</${name}>`, "gs"))].map(([, text]) =>
    text!
  );
}

/**
 * Whether `xml` is a complete document with the root element `root`. This detects pages that a proxy returns with
 * status 200.
 */
export function isResponse(xml: string, root: string): boolean {
  return new RegExp(`<${root}[\\s>]`).test(xml) && xml.trimEnd().endsWith(`</${root}>`);
}

/** Escapes the text of an element in a request. */
export function escaped(text: string): string {
  return text.replace(/[<>&\r\n]/g, (character) => `&#${character.charCodeAt(0)};`);
}

const ENTITIES: Readonly<Record<string, string>> = { lt: "<", gt: ">", amp: "&", quot: '"', apos: "'" };

function unescaped(text: string): string {
  return text.replace(/&(?:(lt|gt|amp|quot|apos)|#(x?)([0-9a-fA-F]+));/g, (whole, name, hex, digits) => {
    if (name !== undefined) return ENTITIES[name]!;
    const code = parseInt(digits, hex === "" ? 10 : 16);
    return code <= 0x10ffff ? String.fromCodePoint(code) : whole;
  });
}
