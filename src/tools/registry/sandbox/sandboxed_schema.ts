/**
 * A schema that is parsed in a sandboxed helper process (the `Sandbox`). Its methods throw `SchemaError`, or
 * `RegistryError` if no helper is available.
 */

import type { CellTypes } from "../../../common/schemas/cell_types.ts";
import {
  type Incompatibility,
  type Schema,
  SchemaError,
  type SchemaSource,
} from "../../../common/schemas/schema.ts";
import type { EntityTags, TagEdit } from "./job_runner.ts";
import type { Sandbox } from "./sandbox.ts";
import type { Form, SchemaFacts, Task } from "./messages.ts";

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
  /** The schema as parsed in this process, and the size of the data that it may decode here; see {@link prepare}. */
  cheap: { readonly parsed: Schema; readonly maxBytes: number } | null = null;
  #prepared: Promise<void> | null = null;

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
    return this.#facts ??= this.#runInSandbox<SchemaFacts>({ kind: "facts" }).catch((error) => {
      if (!(error instanceof SchemaError)) this.#facts = null;
      throw error;
    });
  }

  /** Sets {@link cheap} if the helper process has found that parsing the schema is cheap. */
  async prepare(): Promise<void> {
    if (await this.whyUnusable() !== null) return;
    const { maxCheapBytes: maxBytes } = await this.facts();
    if (maxBytes < 0) return;
    await (this.#prepared ??= this.sandbox.parseHere(this.source).then((parsed) =>
      void (this.cheap = { parsed, maxBytes })
    ));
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
    return this.#runInSandbox({ kind: "cellTypes", message });
  }

  /** For Protobuf only. Rejects with `SchemaError` if the schema has no such message. */
  async indexesOf(message: string): Promise<Uint8Array> {
    return Uint8Array.from(await this.#runInSandbox<number[]>({ kind: "indexes", message }));
  }

  tags(): Promise<EntityTags[]> {
    return this.#runInSandbox({ kind: "tags" });
  }

  /** Returns the schema's canonical text after applying the tag changes in `edit`. */
  withTags(edit: TagEdit): Promise<string> {
    return this.#runInSandbox({ kind: "editTags", edit });
  }

  isSameInFull(other: SandboxedSchema): Promise<boolean> {
    return this.#runInSandbox({ kind: "isSameInFull" }, other);
  }

  incompatibilitiesWith(writer: SandboxedSchema): Promise<Incompatibility[]> {
    return this.#runInSandbox({ kind: "incompatibilities" }, writer);
  }

  async #runInSandbox<T>(task: Task, ...others: readonly SandboxedSchema[]): Promise<T> {
    const schemas = [this, ...others].map(({ source, failure }) => {
      if (failure !== null) throw failure;
      return source;
    });
    return (await this.sandbox.run(task, { party: this.#party, schemas })).head.result as T;
  }
}
