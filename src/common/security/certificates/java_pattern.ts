/**
 * Translates a regular expression from Java's syntax. JavaScript accepts much of that syntax with another meaning, which
 * would give a certificate the wrong principal, so what cannot be translated is refused.
 */

/** The content of Java's character classes that JavaScript lacks or defines otherwise. All are ASCII, except `h`. */
const CLASSES: Readonly<Record<string, string>> = {
  Lower: "a-z",
  Upper: "A-Z",
  Alpha: "a-zA-Z",
  Digit: "0-9",
  Alnum: "a-zA-Z0-9",
  XDigit: "0-9a-fA-F",
  Punct: "\\x21-\\x2f\\x3a-\\x40\\x5b-\\x60\\x7b-\\x7e",
  Graph: "\\x21-\\x7e",
  Print: "\\x20-\\x7e",
  Blank: " \\t",
  Cntrl: "\\x00-\\x1f\\x7f",
  Space: " \\t-\\r",
  ASCII: "\\x00-\\x7f",
  s: " \\t-\\r",
  h: " \\t\\xa0\\u1680\\u180e\\u2000-\\u200a\\u202f\\u205f\\u3000",
};
const ANCHORS: Readonly<Record<string, string>> = { A: "^", z: "$", Z: "$" };
/** The escapes that mean the same in both languages. */
const SAME_ESCAPE = /^\\([dDwWbBtnrf1-9]|x[0-9a-fA-F]{2}|u[0-9a-fA-F]{4}|k<\w+>)$/;
const UNICODE_CATEGORY = /^[LMNPSZC][a-z]?$/;
const TOKEN =
  /\\Q[^]*?(?:\\E|$)|\\[pP](?:\{[^}]*\}|\w)|\\x\w\w|\\u\w{4}|\\k<\w+>|\\[^]|\[\^?\]?|\{\d+(?:,\d*)?\}|&&|[^]/gu;

/** Returns the source and flags of an equivalent `RegExp`. Throws an `Error` that quotes an unsupported construct. */
export function fromJavaPattern(pattern: string): { readonly source: string; readonly flags: string } {
  // JavaScript takes flags separately. A subject has no line breaks, so `s` and `m` change nothing.
  const [, start = "", inline = "", rest = ""] = /^(\^?)(?:\(\?([ism]+)\))?([^]*)$/.exec(pattern)!;
  let needsUnicode = false;
  let isInClass = false;
  const translate = (token: string): string | null => {
    if (token.startsWith("\\Q")) return literal(token.slice(2).replace(/\\E$/, ""));
    if (token.startsWith("[")) {
      if (isInClass) return null;
      isInClass = true;
      return token.replace("]", "\\]");
    }
    if (token === "]" && isInClass) {
      isInClass = false;
      return token;
    }
    if (token === "&&" && isInClass) return null;
    if (token === "]" || token === "}") return literal(token);
    if (!token.startsWith("\\") || SAME_ESCAPE.test(token)) return token;
    if (/^\\[^a-zA-Z0-9]/.test(token)) return literal(token.slice(1));
    const [, letter = "", property] = /^\\(.)(?:\{?(\w+)\}?)?$/.exec(token) ?? [];
    if (property !== undefined && UNICODE_CATEGORY.test(property)) {
      needsUnicode = true;
      return `\\${letter}{${property}}`;
    }
    const name = property ?? letter.toLowerCase();
    if (!Object.hasOwn(CLASSES, name)) return isInClass ? null : ANCHORS[letter] ?? null;
    const isNegated = letter !== letter.toLowerCase();
    if (isInClass) return isNegated ? null : CLASSES[name]!;
    return `[${isNegated ? "^" : ""}${CLASSES[name]}]`;
  };
  const source = rest.replace(TOKEN, (token) => {
    const translated = translate(token);
    if (translated === null) {
      throw new Error(`Java's "${token}" is not supported here; list the characters instead`);
    }
    return translated;
  });
  return { source: start + source, flags: (inline.includes("i") ? "i" : "") + (needsUnicode ? "u" : "") };
}

function literal(text: string): string {
  return text.replace(/[^\w]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`);
}
