/**
 * A schema that is parsed in a sandboxed helper process (the `Sandbox`), unless a command can afford to parse it
 * itself. Its methods throw `SchemaError`, or `RegistryError` if no helper is available.
 */

import type { CellTypes } from "../../../common/schemas/cell_types.ts";
import {
  CHEAP_COST,
  type Incompatibility,
  type Schema,
  SchemaError,
  type SchemaSource,
} from "../../../common/schemas/schema.ts";
import type { EntityTags, TagEdit } from "./job_runner.ts";
import type { Sandbox } from "./sandbox.ts";
import type { Form, RecordTask, SchemaFacts, Task } from "./messages.ts";

/** Parsing JSON and converting its numbers costs up to 25 units for each byte, whatever the schema is. */
const MAX_CHEAP_JSON_BYTES = CHEAP_COST / 25;

export class SandboxedSchema {
  readonly source: SchemaSource;
  readonly sandbox: Sandbox;
  /**
   * The error from resolving this schema's references, or null. If it is set, it takes the place of a parse error, and
   * no job is run.
   */
  readonly failure: SchemaError | null;
  readonly #party: string;
  #facts: Promise<SchemaFacts> | null = null;
  /**
   * The schema as parsed in this process, and the sizes of the data that it may decode and of the JSON that it may
   * encode here; see {@link prepare}.
   */
  cheap: { readonly parsed: Schema; readonly maxBytes: number; readonly maxJsonBytes: number } | null = null;
  #parsed: Promise<Schema> | null = null;

  /** Does not parse the schema; the first method call does that. */
  constructor(
    source: SchemaSource,
    sandbox: Sandbox,
    options: { readonly subject?: string; readonly failure?: SchemaError } = {},
  ) {
    this.failure = options.failure ?? null;
    this.source = source;
    this.sandbox = sandbox;
    this.#party = `subject ${options.subject ?? ""}`;
  }

  /** Parses the schema and returns its basic properties. Both the result and a parse error are cached. */
  facts(): Promise<SchemaFacts> {
    return this.#facts ??= this.#lookUp<SchemaFacts>({ kind: "facts" }).catch((error) => {
      if (!(error instanceof SchemaError)) this.#facts = null;
      throw error;
    });
  }

  /** Sets {@link cheap} if the schema is cheap to parse, and bounds the cost of its data. */
  async prepare(): Promise<void> {
    if (await this.whyUnusable() !== null) return;
    const { maxCheapBytes, maxCheapJsonBytes = maxCheapBytes } = await this.facts();
    if (maxCheapBytes < 0 || !this.sandbox.mayParseHere(this.source)) return;
    const { costFactor } = this.sandbox;
    const parsed = await this.#parseHere();
    this.cheap ??= {
      parsed,
      maxBytes: maxCheapBytes * costFactor,
      maxJsonBytes: Math.min(maxCheapJsonBytes, MAX_CHEAP_JSON_BYTES) * costFactor,
    };
  }

  /** Returns the schema's parse error message, or null if the schema is valid. */
  whyUnusable(): Promise<string | null> {
    return this.facts().then(() => null, (error) => {
      if (!(error instanceof SchemaError)) throw error;
      return error.message;
    });
  }

  /** The schema's text in another form; null if its schema type does not have that form. */
  textIn(form: Form): Promise<string | null> {
    return this.#runInSandbox({ kind: "form", form });
  }

  cellTypes(message?: string): Promise<CellTypes> {
    return this.#lookUp({ kind: "cellTypes", message });
  }

  /** Rejects with `SchemaError` if the schema has no such Protobuf message. */
  async indexesOf(message: string, party = this.#party): Promise<Uint8Array> {
    return Uint8Array.from(await this.#lookUp<number[]>({ kind: "indexes", message }, party));
  }

  tags(): Promise<EntityTags[]> {
    return this.#runInSandbox({ kind: "tags" });
  }

  /** Returns the schema's canonical text after applying the tag changes in `edit`. */
  withTags(edit: TagEdit): Promise<string> {
    return this.#runInSandbox({ kind: "editTags", edit });
  }

  isSameInFull(other: SandboxedSchema): Promise<boolean> {
    return this.#runInSandbox({ kind: "isSameInFull" }, { others: [other] });
  }

  incompatibilitiesWith(writer: SandboxedSchema): Promise<Incompatibility[]> {
    return this.#runInSandbox({ kind: "incompatibilities" }, { others: [writer] });
  }

  #parseHere(): Promise<Schema> {
    return this.#parsed ??= this.sandbox.parseHere(this.source);
  }

  /** Runs a task that costs no more than parsing the schema. */
  async #lookUp<T>(task: Exclude<Task, RecordTask>, party = this.#party): Promise<T> {
    const { sandbox, source, failure } = this;
    if (failure !== null || !sandbox.isCommand || !sandbox.mayParseHere(source)) {
      return await this.#runInSandbox(task, { party });
    }
    const { reasonOf } = await import("./record_work.ts");
    const { resultOf } = await import("./job_runner.ts");
    try {
      const parsed = await this.#parseHere();
      return resultOf(task, parsed, parsed) as T;
    } catch (error) {
      throw new SchemaError(reasonOf(error));
    }
  }

  async #runInSandbox<T>(
    task: Task,
    { party = this.#party, others = [] }: {
      readonly party?: string;
      readonly others?: readonly SandboxedSchema[];
    } = {},
  ): Promise<T> {
    const schemas = [this, ...others].map(({ source, failure }) => {
      if (failure !== null) throw failure;
      return source;
    });
    return (await this.sandbox.run(task, { party, schemas })).head.result as T;
  }
}
