/**
 * Compiles the operators of a subtopology to the steps of one task. A step is a function that handles a record and
 * calls the next steps.
 */

import { assert } from "../../common/core/assert.ts";
import type { Node, Step } from "../graph/node.ts";
import { readersOf } from "../graph/topology.ts";
import type { SourceRecord } from "../records.ts";
import { unshared } from "../serdes/values.ts";
import type { OperatorContext } from "./operator_context.ts";

/** How a task reads one of its topics. */
export interface TaskInput {
  readonly step: Step;
  /** The {@link Node.missingFor} of the source operators that have one. */
  readonly loaders: readonly NonNullable<Node["missingFor"]>[];
  readonly isInternal: boolean;
  readonly isInLoop: boolean;
  /** The source operator that extracts the time of the records, if there is one. */
  readonly timed: Node | undefined;
}

export class TaskSteps {
  readonly #context: OperatorContext;
  readonly #steps = new Map<Node, Step>();
  readonly #inputs = new Map<string, TaskInput>();

  constructor(context: OperatorContext) {
    this.#context = context;
  }

  /** Makes all steps, unless they exist. */
  make(): void {
    if (this.#steps.size > 0) return;
    this.#context.resumedAtMs = this.#context.streamTimeMs;
    for (const node of this.#context.subtopology.nodes) if (node.source !== undefined) this.#stepOf(node);
    this.#context.resumedAtMs = -1;
  }

  inputOf(topic: string): TaskInput {
    const known = this.#inputs.get(topic);
    if (known !== undefined) return known;
    const readers = readersOf(this.#context.topology, this.#context.subtopology, topic);
    assert(readers.length > 0, `no source of the task reads ${topic}`);
    const input = {
      step: allOf(readers.map((node) => this.#stepOf(node))),
      loaders: readers.flatMap(({ missingFor }) => missingFor ?? []),
      isInternal: this.#context.internal.has(topic),
      isInLoop: this.#context.isInLoop(topic),
      timed: readers.find(({ timeOf }) => timeOf !== undefined),
    };
    this.#inputs.set(topic, input);
    return input;
  }

  #stepOf(node: Node): Step {
    const made = this.#steps.get(node);
    if (made !== undefined) return made;
    const each = node.children.map((child) => this.#stepOf(child));
    const step = node.make(
      this.#context,
      allOf(each.map((one, index) => index < each.length - 1 ? withOwnValue(one) : one)),
      each,
    );
    this.#steps.set(node, step);
    return step;
  }
}

/** Returns a promise if something must be loaded before `record` can be read. It rejects if the record is invalid. */
export function missingIn({ loaders }: TaskInput, topic: string, record: SourceRecord): Promise<void> | null {
  try {
    for (const missingFor of loaders) {
      const missing = missingFor(topic, record);
      if (missing !== null) return missing;
    }
    return null;
  } catch (error) {
    return Promise.reject(error);
  }
}

/** Gives `step` a copy of each value, so that its sibling branches do not see what it modifies. */
const withOwnValue = (step: Step): Step => (key, value, timestamp, headers) =>
  step(key, unshared(value), timestamp, headers);

/** Combines several steps into one that calls each of them. */
function allOf(steps: readonly Step[]): Step {
  if (steps.length === 1) return steps[0]!;
  return (key, value, timestamp, headers) => {
    for (const step of steps) step(key, value, timestamp, headers);
  };
}
