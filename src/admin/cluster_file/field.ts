/** The values of a cluster file with their line numbers, so that each error can report its location. */

import {
  type Alias,
  type Document,
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  parseDocument,
  visit,
} from "yaml";
import { nearest } from "../../config/suggest.ts";
import { UsageError } from "../../core/errors.ts";
import { OperationError } from "../operation.ts";
import { InvalidValue, type Schema } from "../schema.ts";

interface Source {
  readonly name: string;
  /** The node that each alias stands for. */
  readonly aliases: ReadonlyMap<Alias, Node | undefined>;
  /** Null when the text was generated from an object. */
  readonly lines: LineCounter | null;
}

/** How many maps may be merged into each other with `<<`. */
const MAX_MERGES = 16;
/** The errors with which the cluster or its schema registry rejects a request. */
const REFUSALS = ["BrokerError", "OperationError", "RegistryError", "CommandError"];

/** A value in the file. Errors about its shape never quote it, because it may be a password. */
export class Field {
  readonly #source: Source;
  readonly #node: unknown;
  readonly #path: string;
  readonly #offset: number;

  private constructor(source: Source, node: unknown, path: string, offset: number) {
    this.#source = source;
    this.#node = isAlias(node) ? source.aliases.get(node) : node;
    this.#path = path;
    this.#offset = offset;
    if (isAlias(node) && this.#node === undefined) {
      throw this.invalid("unknown alias; put text that begins with * in quotes");
    }
  }

  /** The root of YAML or JSON text, or of an object. Throws {@link UsageError}. */
  static parse(name: string, content: string | object): Field {
    const lines = new LineCounter();
    // Normalizes line endings, because the YAML parser does not treat a lone carriage return as the end of a line.
    const text = typeof content === "string" ? content.replace(/\r\n?/g, "\n") : JSON.stringify(content);
    // The parser's check for duplicate keys is disabled, because it compares each key with all others.
    const document = parseDocument(text, { lineCounter: lines, prettyErrors: false, uniqueKeys: false });
    const source = { name, aliases: aliasesOf(document), lines: typeof content === "string" ? lines : null };
    const [problem] = [...document.errors, ...document.warnings];
    if (problem === undefined) return new Field(source, document.contents, "", 0);
    // Cuts the parser's message at the first colon or quote, because the rest repeats text from the file.
    const reason = problem.message.split(/: |"|;/)[0]!.trim();
    throw new Field(source, null, "", problem.pos[0]).invalid(`invalid YAML: ${reason}`);
  }

  /** Such as `cluster.yaml:3: topics.orders.partitions`. */
  get place(): string {
    const { name, lines } = this.#source;
    const file = lines === null ? name : `${name}:${Math.max(1, lines.linePos(this.#offset).line)}`;
    return this.#path === "" ? file : `${file}: ${this.#path}`;
  }

  get isNull(): boolean {
    return isScalar(this.#node) ? this.#node.value === null : this.#node === null;
  }

  /** Whether nothing is written, not even `null`. */
  get isBlank(): boolean {
    return this.#node === null || (isScalar(this.#node) && this.isNull && this.#node.source === "");
  }

  get isMap(): boolean {
    return isMap(this.#node);
  }

  /** The error for a value that is wrong for every cluster. */
  invalid(reason: string): UsageError {
    return new UsageError(`${this.place}: ${reason}`);
  }

  /** The error for a value that cannot be applied to this cluster. */
  impossible(reason: string): OperationError {
    return new OperationError("conflict", `${this.place}: ${reason}`);
  }

  /** Calls `parse`, and adds the location of this field to its errors. */
  parsed<T>(parse: () => T): T {
    try {
      return parse();
    } catch (error) {
      throw error instanceof UsageError || error instanceof InvalidValue
        ? this.invalid(error.message)
        : error;
    }
  }

  /**
   * Awaits a request. If the request is rejected, throws an error with the location of this field and the rejection as
   * its `cause`.
   */
  async requested<T>(request: Promise<T>): Promise<T> {
    try {
      return await request;
    } catch (cause) {
      if (!(cause instanceof Error && REFUSALS.includes(cause.name))) throw cause;
      throw Object.assign(this.impossible(cause.message), { cause });
    }
  }

  /** Returns a scalar exactly as it is written, so that `007` and 64-bit numbers keep their digits. */
  text(): string {
    if (!isScalar(this.#node) || this.isNull) throw this.invalid("expected a single value");
    return this.#node.source ?? String(this.#node.value);
  }

  /** Reads a single value with the schema of an operation's input. */
  read<T>(schema: Schema<T>): T {
    const text = this.text();
    return this.parsed(() => schema.parse!(text));
  }

  /** The elements of a list. */
  list(): Field[] {
    if (this.isNull) return [];
    if (!isSeq(this.#node)) throw this.invalid("expected a list");
    return this.#node.items.map((item, index) => this.#child(item, `${this.#path}[${index}]`, item));
  }

  /** The elements of a list, or a single value as a list of one. */
  oneOrMore(): Field[] {
    const all = isSeq(this.#node) ? this.list() : [this];
    if (all.length === 0) throw this.invalid("expected at least one value");
    return all;
  }

  /** The values of a map by their names. */
  entries(merges = 0): Map<string, Field> {
    const found = new Map<string, Field>();
    if (this.isNull) return found;
    if (!isMap(this.#node)) throw this.invalid("expected a map of names and values");
    for (const { key, value } of this.#node.items) {
      const place = this.#child(key, this.#path, key);
      // The error does not quote the key, because the key may be the part of a password that follows a comma.
      if (!isScalar(key) || value === null) {
        throw place.invalid('expected "name: value"; put text with commas or colons in quotes');
      }
      const name = key.source ?? String(key.value);
      const field = this.#child(value, this.#path === "" ? name : `${this.#path}.${name}`, key);
      if (found.has(name)) throw field.invalid("duplicate key");
      found.set(name, field);
    }
    const merged = found.get("<<");
    if (merged === undefined) return found;
    if (merges === MAX_MERGES) {
      throw merged.invalid(`more than ${MAX_MERGES} maps are merged into each other`);
    }
    found.delete("<<");
    return new Map([...merged.entries(merges + 1), ...found]);
  }

  /** The values of a map with these keys and no others. */
  fields<const Key extends string>(keys: readonly Key[]): Partial<Record<Key, Field>> {
    const entries = this.entries();
    for (const [name, field] of entries) {
      if (keys.includes(name as Key)) continue;
      const near = nearest(name, keys);
      throw field.invalid(
        `unknown key; ${near === null ? `expected ${keys.join(", ")}` : `did you mean ${near}?`}`,
      );
    }
    return Object.fromEntries(entries) as Partial<Record<Key, Field>>;
  }

  /** Throws for a required key that this map does not have. */
  missing(key: string): never {
    throw this.invalid(`missing key "${key}"`);
  }

  #child(node: unknown, path: string, at: unknown): Field {
    return new Field(this.#source, node, path, (isNode(at) ? at.range?.[0] : undefined) ?? this.#offset);
  }
}

/** Resolves all aliases in one pass. The library would walk the whole document for each alias. */
function aliasesOf(document: Document): Map<Alias, Node | undefined> {
  const anchors = new Map<string, Node>();
  const aliases = new Map<Alias, Node | undefined>();
  visit(document, {
    Alias: (_, alias) => void aliases.set(alias, anchors.get(alias.source)),
    Value: (_, node) => void (node.anchor !== undefined && anchors.set(node.anchor, node)),
  });
  return aliases;
}
