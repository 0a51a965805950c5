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
import { nameHint } from "../../../common/core/input/suggest.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { OperationError } from "../errors.ts";
import { InvalidValue, type Schema } from "../schema.ts";

interface Source {
  readonly name: string;
  /** Maps each YAML alias to the node that it refers to. */
  readonly aliases: ReadonlyMap<Alias, Node | undefined>;
  /** Converts offsets to line numbers. Null if the content was given as an object instead of text. */
  readonly lines: LineCounter | null;
  /** Counts the merged maps against `MAX_MERGED`, because nested merge keys can multiply them exponentially. */
  readonly merged: { count: number };
}

/** The maximum nesting depth of YAML merge keys (`<<`). */
const MAX_MERGES = 16;
const MAX_MERGED = 200_000;
/** The names of the error classes for a request that the cluster or its schema registry has rejected. */
const REFUSALS = ["BrokerError", "OperationError", "RegistryError", "CommandError"];

/**
 * A value in a cluster file, with its location. Errors about the YAML structure never quote the value, because it may
 * be a password. Errors from a schema in `read` do quote it.
 */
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

  /**
   * Parses YAML text, JSON text or an object, and returns the root field. Throws {@link UsageError} for invalid YAML.
   */
  static parse(name: string, content: string | object): Field {
    const lines = new LineCounter();
    // Normalizes line endings, because the YAML parser does not treat a lone carriage return as the end of a line.
    const text = typeof content === "string" ? content.replace(/\r\n?/g, "\n") : JSON.stringify(content);
    // Disables the parser's check for duplicate keys. That check is slow, because it compares each key with all others.
    const document = parseDocument(text, { lineCounter: lines, prettyErrors: false, uniqueKeys: false });
    const source = {
      name,
      aliases: aliasesOf(document),
      lines: typeof content === "string" ? lines : null,
      merged: { count: 0 },
    };
    const [problem] = [...document.errors, ...document.warnings];
    if (problem === undefined) return new Field(source, document.contents, "", 0);
    // Keeps only the start of the parser's message. The rest quotes text from the file, which may contain a password.
    const reason = problem.message.split(/: |"|;/)[0]!.trim();
    throw new Field(source, null, "", problem.pos[0]).invalid(`invalid YAML: ${reason}`);
  }

  /** The location of this field for error messages, such as `cluster.yaml:3: topics.orders.partitions`. */
  get place(): string {
    const { name, lines } = this.#source;
    const file = lines === null ? name : `${name}:${Math.max(1, lines.linePos(this.#offset).line)}`;
    return this.#path === "" ? file : `${file}: ${this.#path}`;
  }

  get isNull(): boolean {
    return isScalar(this.#node) ? this.#node.value === null : this.#node === null;
  }

  /** Whether the value is left empty in the file. An explicit `null` is not blank. */
  get isBlank(): boolean {
    return this.#node === null || (isScalar(this.#node) && this.isNull && this.#node.source === "");
  }

  get isMap(): boolean {
    return isMap(this.#node);
  }

  /** Creates the error for a value that is invalid regardless of the cluster's state. */
  invalid(reason: string): UsageError {
    return new UsageError(`${this.place}: ${reason}`);
  }

  /** Creates the error for a valid value that cannot be applied to this cluster. */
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
   * Awaits a request. If the cluster or its schema registry rejects the request, throws an error that names this
   * field's location. The original error becomes its `cause`.
   */
  async requested<T>(request: Promise<T>): Promise<T> {
    try {
      return await request;
    } catch (cause) {
      if (!(cause instanceof Error && REFUSALS.includes(cause.name))) throw cause;
      // The error of a command has its advice on further lines.
      const reason = cause.name === "CommandError" ? cause.message.replaceAll(/\.?\n/g, ". ") : cause.message;
      throw Object.assign(this.impossible(reason), { cause });
    }
  }

  /** Returns a scalar exactly as it is written, so that `007` and 64-bit numbers keep their digits. */
  text(): string {
    if (!isScalar(this.#node) || this.isNull) throw this.invalid("expected a single value");
    const text = this.#node.source ?? String(this.#node.value);
    if (!text.isWellFormed()) throw this.invalid("the text contains an unpaired surrogate");
    return text;
  }

  /** Parses this scalar with `schema`, the schema of an input field of an admin operation. */
  read<T>(schema: Schema<T>): T {
    const text = this.text();
    return this.parsed(() => schema.parse!(text));
  }

  /** Returns the elements of a YAML list. A null value counts as an empty list. */
  list(): Field[] {
    if (this.isNull) return [];
    if (!isSeq(this.#node)) throw this.invalid("expected a list");
    return this.#node.items.map((item, index) => this.#child(item, `${this.#path}[${index}]`, item));
  }

  /** Returns the elements of a list, which must not be empty. A single value counts as a list with one element. */
  oneOrMore(): Field[] {
    const all = isSeq(this.#node) ? this.list() : [this];
    if (all.length === 0) throw this.invalid("expected at least one value");
    return all;
  }

  /** Returns the entries of a YAML map by key, including the entries merged in with `<<`. */
  entries(merges = 0): Map<string, Field> {
    if (merges > 0 && ++this.#source.merged.count > MAX_MERGED) {
      throw this.invalid(`the file merges more than ${MAX_MERGED} maps`);
    }
    const found = new Map<string, Field>();
    let merged: Field | undefined;
    if (this.isNull) return found;
    if (!isMap(this.#node)) throw this.invalid("expected a map of names and values");
    for (const { key, value } of this.#node.items) {
      const place = this.#child(key, this.#path, key);
      // The error does not quote the key. YAML splits an unquoted password at a comma, so the key may be a piece of a
      // password.
      if (!isScalar(key) || value === null) {
        throw place.invalid('expected "name: value"; put text with commas or colons in quotes');
      }
      const name = key.source ?? String(key.value);
      if (!name.isWellFormed()) throw place.invalid("the key contains an unpaired surrogate");
      const field = this.#child(value, this.#path === "" ? name : `${this.#path}.${name}`, key);
      // In quotes, `<<` is a name like any other. An object has no quotes to tell by.
      const isMerge = name === "<<" && (key.type === "PLAIN" || this.#source.lines === null);
      if (isMerge ? merged !== undefined : found.has(name)) throw field.invalid("duplicate key");
      if (isMerge) merged = field;
      else found.set(name, field);
    }
    if (merged === undefined) return found;
    if (merges === MAX_MERGES) {
      throw merged.invalid(`more than ${MAX_MERGES} maps are merged into each other`);
    }
    // Of several merged maps, the first one that has a key gives its value.
    const maps = isSeq(merged.#node) ? merged.list().toReversed() : [merged];
    return new Map([...maps.flatMap((one) => [...one.entries(merges + 1)]), ...found]);
  }

  /**
   * Returns the entries of a YAML map. Throws if the map has a key that is not in `keys`, unless `ignores` matches it.
   */
  fields<const Key extends string>(
    keys: readonly Key[],
    { ignores }: { readonly ignores?: RegExp } = {},
  ): Partial<Record<Key, Field>> {
    const entries = this.entries();
    for (const [name, field] of entries) {
      if (keys.includes(name as Key) || ignores?.test(name)) continue;
      throw field.invalid(`unknown key; ${nameHint(name, keys)}`);
    }
    return Object.fromEntries(entries) as Partial<Record<Key, Field>>;
  }

  /** Throws the error that reports the required `key` as missing from this map. */
  missing(key: string): never {
    throw this.invalid(`missing key "${key}"`);
  }

  #child(node: unknown, path: string, at: unknown): Field {
    return new Field(this.#source, node, path, (isNode(at) ? at.range?.[0] : undefined) ?? this.#offset);
  }
}

/** Resolves all aliases in one pass. The YAML library would instead walk the whole document for each alias. */
function aliasesOf(document: Document): Map<Alias, Node | undefined> {
  const anchors = new Map<string, Node>();
  const aliases = new Map<Alias, Node | undefined>();
  visit(document, {
    Alias: (_, alias) => void aliases.set(alias, anchors.get(alias.source)),
    Value: (_, node) => void (node.anchor !== undefined && anchors.set(node.anchor, node)),
  });
  return aliases;
}
