/** Splits a stream into several branches by predicates. */

import { UsageError } from "../../common/core/errors.ts";
import type { Node } from "../graph/node.ts";
import { passing, splitting } from "../steps/stateless.ts";
import { classes } from "./classes.ts";
import type { KStream } from "./kstream.ts";
import type { StreamParts } from "./parts.ts";

type Predicate = Parameters<typeof splitting>[0][number];

/** Sends each record to the first branch whose predicate accepts it. Drops a record that no branch accepts. */
export class Branches<K, V> {
  readonly #made: StreamParts;
  readonly #node: Node;
  readonly #predicates: Predicate[] = [];

  constructor(made: StreamParts) {
    this.#made = made;
    this.#node = made.application.add([made.node], {
      roles: ["pass"],
      make: splitting(this.#predicates),
    });
  }

  /** The records that `predicate` accepts and no earlier branch has accepted. */
  branch<W extends V>(predicate: (value: V, key: K) => value is W): KStream<K, W>;
  branch(predicate: (value: V, key: K) => boolean): KStream<K, V>;
  branch(predicate: (value: V, key: K) => boolean): KStream<K, V> {
    return this.#add(predicate);
  }

  /** The records that no earlier branch accepts. */
  defaultBranch(): KStream<K, V> {
    return this.#add(null);
  }

  #add(predicate: Predicate): KStream<K, V> {
    if (this.#predicates.includes(null)) {
      throw new UsageError("cannot add a branch after the default branch, because it would get no records");
    }
    this.#predicates.push(predicate);
    const node = this.#made.application.add([this.#node], {
      kind: "branch",
      code: predicate ?? undefined,
      roles: ["select"],
      make: passing,
    });
    return new classes.KStream({ ...this.#made, node });
  }
}
