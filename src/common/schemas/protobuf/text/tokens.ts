/** Splits the text of a .proto file into tokens. */

import { Buffer } from "node:buffer";
import { SymbolVisibility } from "@bufbuild/protobuf/wkt";

import { SchemaError } from "../../schema.ts";

interface Token {
  readonly kind: "name" | "number" | "string" | "symbol" | "end";
  /** The token as written. For a string, this is the text between the quotes, escaped for use in double quotes. */
  readonly text: string;
}

const END: Token = { kind: "end", text: "" };
/** The maximum length of a token quoted in an error message, in characters. */
const QUOTED_LENGTH = 100;
const SPACE = /[\s\ufeff]*/y;
const DECLARATION = /\s*(?:message|enum)\s+\w/y;
const KINDS = [
  ["name", /[A-Za-z_]\w*/y],
  ["number", /0[xX][\da-fA-F]+|(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?/y],
  ["string", /"(?:[^"\\\n]|\\[^\n])*"|'(?:[^'\\\n]|\\[^\n])*'/y],
  ["symbol", /[^\s\w"']/y],
] as const;

/** Reads the tokens in order. All methods throw {@link SchemaError} for an unexpected token. */
export class Tokens {
  readonly #text: string;
  #at = 0;
  #next: Token = END;

  constructor(text: string) {
    this.#text = text;
    this.#next = this.#read();
  }

  isNext(text: string): boolean {
    return this.#next.text === text && (this.#next.kind === "symbol" || this.#next.kind === "name");
  }

  isNextKind(kind: Token["kind"]): boolean {
    return this.#next.kind === kind;
  }

  /** Consumes the next token if it is the name or symbol `text`. Returns whether it did. */
  accept(text: string): boolean {
    const isIt = this.isNext(text);
    if (isIt) this.#next = this.#read();
    return isIt;
  }

  /** Consumes `export` or `local` before a declaration (edition 2024). Elsewhere, these words are ordinary names. */
  visibility(): SymbolVisibility {
    DECLARATION.lastIndex = this.#at;
    if (!(this.isNext("export") || this.isNext("local")) || !DECLARATION.test(this.#text)) {
      return SymbolVisibility.VISIBILITY_UNSET;
    }
    return this.take("name", "") === "local"
      ? SymbolVisibility.VISIBILITY_LOCAL
      : SymbolVisibility.VISIBILITY_EXPORT;
  }

  expect(text: string): void {
    if (!this.accept(text)) this.fail(`"${text}"`);
  }

  /** Consumes the next token, which must be of type `kind`. `wanted` describes it in the error message. */
  take(kind: Token["kind"], wanted: string): string {
    const { text } = this.#next;
    if (this.#next.kind !== kind) this.fail(wanted);
    this.#next = this.#read();
    return text;
  }

  /** Consumes a string literal. Adjacent literals are concatenated. */
  string(wanted: string): string {
    let text = this.take("string", wanted);
    while (this.isNextKind("string")) text += this.take("string", wanted);
    return text;
  }

  /** Consumes a dotted name, with an optional leading dot. */
  path(wanted: string): string {
    let path = this.accept(".") ? "." : "";
    path += this.take("name", wanted);
    while (this.accept(".")) path += `.${this.take("name", wanted)}`;
    return path;
  }

  /** Consumes an integer, with an optional minus sign. */
  integer(wanted: string): number {
    const sign = this.accept("-") ? -1 : 1;
    const text = this.take("number", wanted);
    const value = /^0[0-7]+$/.test(text) ? parseInt(text, 8) : Number(text);
    if (!Number.isSafeInteger(value)) {
      this.fail(`${wanted} before it instead of ${text.slice(0, QUOTED_LENGTH)}`);
    }
    return sign * value;
  }

  fail(wanted: string): never {
    const { kind } = this.#next;
    const text = this.#next.text.slice(0, QUOTED_LENGTH);
    const line = this.#text.slice(0, this.#at).split("\n").length;
    const found = kind === "end" ? "the end" : kind === "string" ? `"${text}"` : text;
    throw new SchemaError(`Syntax error in line ${line}: found ${found}, expected ${wanted}`);
  }

  #read(): Token {
    this.#skipGap();
    if (this.#at === this.#text.length) return END;
    for (const [kind, pattern] of KINDS) {
      pattern.lastIndex = this.#at;
      const text = pattern.exec(this.#text)?.[0];
      if (text === undefined) continue;
      this.#at += text.length;
      return { kind, text: kind === "string" ? inDoubleQuotes(text) : text };
    }
    this.#next = { kind: "symbol", text: this.#text[this.#at]! };
    return this.fail("a string that ends on the same line");
  }

  /** Skips white space and comments. */
  #skipGap(): void {
    for (;;) {
      SPACE.lastIndex = this.#at;
      this.#at += SPACE.exec(this.#text)![0].length;
      const isBlock = this.#text.startsWith("/*", this.#at);
      if (!isBlock && !this.#text.startsWith("//", this.#at)) return;
      const end = this.#text.indexOf(isBlock ? "*/" : "\n", this.#at + 2);
      if (end < 0 && isBlock) this.fail('"*/" at the end of a comment');
      this.#at = end < 0 ? this.#text.length : end + (isBlock ? 2 : 1);
    }
  }
}

function inDoubleQuotes(literal: string): string {
  const inner = literal.slice(1, -1);
  return literal[0] === '"' ? inner : inner.replace(/\\.|"/gs, (text) => text === '"' ? '\\"' : text);
}

const ESCAPE = /\\(?:[xX]([\da-fA-F]{1,2})|([0-7]{1,3})|u([\da-fA-F]{4})|U([\da-fA-F]{8})|(.))/gs;
const ESCAPED: Readonly<Record<string, number>> = { a: 7, b: 8, t: 9, n: 10, v: 11, f: 12, r: 13 };

/** Replaces the escape sequences in the content of a string literal. */
export function unescapeString(text: string): string {
  return text.includes("\\") ? new TextDecoder().decode(unescapeBytes(text)) : text;
}

export function unescapeBytes(text: string): Uint8Array {
  // Converts the text to UTF-8 and holds each byte as one character. An escape such as `\xff` can then be replaced by
  // its byte.
  const inBytes = (text: string) => Buffer.from(text).toString("latin1");
  const unescaped = inBytes(text).replace(ESCAPE, (whole, hex, octal, short, long, other) => {
    if (other !== undefined) return String.fromCharCode(ESCAPED[other] ?? other.charCodeAt(0));
    const code = octal === undefined ? parseInt(hex ?? short ?? long, 16) : parseInt(octal, 8);
    if (code > 0x10ffff) throw new SchemaError(`Syntax error: ${whole} is not a valid character`);
    return (hex ?? octal) === undefined
      ? inBytes(String.fromCodePoint(code))
      : String.fromCharCode(code & 0xff);
  });
  return Buffer.from(unescaped, "latin1");
}

/** Escapes a string for use between double quotes. */
export function escapeString(value: string): string {
  // deno-lint-ignore no-control-regex
  return value.replace(/[\x00-\x1f\x7f"\\]/g, (char) => {
    const name = Object.keys(ESCAPED).find((key) => ESCAPED[key] === char.charCodeAt(0));
    if (name !== undefined || char === '"' || char === "\\") return `\\${name ?? char}`;
    return inOctal(char);
  });
}

/** Escapes bytes for use as the default value of a `bytes` field. Special bytes become octal escapes. */
export function escapeBytes(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("latin1").replace(/[^ -~]|["'\\]/g, inOctal);
}

function inOctal(char: string): string {
  return `\\${char.charCodeAt(0).toString(8).padStart(3, "0")}`;
}
