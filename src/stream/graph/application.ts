/** Collects the streams, tables and operators that a user's stream application declares. */

import { UsageError } from "../../common/core/errors.ts";
import type { Node, TopicName } from "./node.ts";
import type { ApplicationSchemas } from "../serdes/application_schemas.ts";
import type { GlobalTable } from "./topology.ts";

/** Collects the operators that `stream`, `table` and their chained methods declare. */
export class Application {
  readonly nodes: Node[] = [];
  /** Groups of topics that are joined and therefore need the same number of partitions. */
  readonly copartitioned: (readonly TopicName[])[] = [];
  readonly globals: GlobalTable[] = [];
  readonly schemas: ApplicationSchemas = { registry: null, isTest: false, warn() {} };
  /** The generated names, each paired with its base name (the name without the number). */
  readonly families: (readonly [name: string, family: string])[] = [];
  readonly #counts = new Map<string, number>();

  /** Adds an operator after `parents`. */
  add(
    parents: readonly Node[],
    node: Omit<Node, "children" | "stores"> & Partial<Pick<Node, "stores">>,
  ): Node {
    const added = { stores: [], ...node, children: [] };
    for (const parent of parents) parent.children.push(added);
    this.nodes.push(added);
    return added;
  }

  /**
   * Returns the name of a store or repartition topic: `chosen` if the application gave a name, otherwise the default
   * name `usual`. Repeated default names are numbered: "x", "x-2", "x-3".
   *
   * The counter also advances for a store with a chosen name. So giving a name to one store does not renumber the later
   * stores, which would make them lose their state.
   */
  nameOf(chosen: string | undefined, usual: string): string {
    const count = (this.#counts.get(usual) ?? 0) + 1;
    this.#counts.set(usual, count);
    const name = chosen ?? (count === 1 ? usual : `${usual}-${count}`);
    if (chosen === undefined) this.families.push([name, usual]);
    return name;
  }
}

/**
 * The key of the global variable that holds the current application. A global is needed because the user's application
 * and the executable may each load their own copy of this file.
 */
const place = Symbol.for("sluice.stream.program");
const shared = globalThis as { [place]?: Application | undefined };

/**
 * Caches the application that each module has declared. The cache is necessary because JavaScript runs a module's code
 * only on the first import, so a second import would declare no operators.
 */
const known = new WeakMap<object, Application>();

/** The application that is being declared. */
export function currentApplication(): Application {
  const application = shared[place];
  if (application !== undefined) return application;
  throw new UsageError(
    'a stream was declared outside of an application: run the file with "sluice stream run", or declare it in start(() => { ... }) or testStream(() => { ... })',
  );
}

/**
 * Runs `declare`, such as `() => import("./app.ts")`, and returns the declared application. Only one call may run at a
 * time.
 */
export async function declared(declare: () => unknown): Promise<Application> {
  if (typeof declare !== "function") {
    throw new UsageError(
      'the application is not a function; pass a function that declares streams, or () => import("./app.ts")',
    );
  }
  if (shared[place] !== undefined) {
    throw new UsageError("cannot declare two stream applications at the same time");
  }
  const application = new Application();
  shared[place] = application;
  let module: unknown;
  try {
    module = await declare();
  } finally {
    shared[place] = undefined;
  }
  if (typeof module !== "object" || module === null) return application;
  if (application.nodes.length === 0) return known.get(module) ?? application;
  known.set(module, application);
  return application;
}
