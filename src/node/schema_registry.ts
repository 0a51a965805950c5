/**
 * The schema registry of a node. The HTTP server exposes it, and the broker uses it to validate records. The registry's
 * code and topic are loaded on first use.
 */

import { lazily } from "../common/core/work/lazily.ts";
import type { Cluster } from "../client/cluster.ts";
import { isCordoned } from "../common/metadata/directories.ts";
import { replicaPlaces } from "../common/metadata/machines.ts";
import type { SchemaHelperSample } from "../common/metrics/samples.ts";
import type { Registry } from "../tools/registry/registry.ts";
import type { RegisteredSchemas } from "../common/schemas/registered.ts";
import type { NodeContext } from "./node_context.ts";
import { schemaMirrorOf } from "../common/metadata/mirrors.ts";

const CLIENT_ID = "sluice-schema-registry";

export class NodeSchemaRegistry {
  readonly #context: NodeContext;
  readonly #clients: Cluster[] = [];
  #registry: Registry | null = null;
  #isClosed = false;

  constructor(context: NodeContext) {
    this.#context = context;
  }

  readonly open: () => Promise<Registry> = lazily(() => this.#open());

  async #open(): Promise<Registry> {
    const { openRegistry } = await import("../tools/registry/open.ts");
    const { platform, logger, config, clients } = this.#context;
    const newClient = () => {
      const client = clients.open(CLIENT_ID);
      this.#clients.push(client);
      if (this.#isClosed) client.close();
      return client;
    };
    const places = () =>
      replicaPlaces(
        [...this.#context.image().brokers.values()].filter((one) => !isCordoned(one)),
        config.values,
      );
    const mirror = () => schemaMirrorOf(this.#context.image());
    this.#registry = openRegistry({ newClient, platform, logger, config, replicaPlaces: places, mirror });
    if (this.#isClosed) this.#registry.close();
    return this.#registry;
  }

  /** Opens the schema registry, and returns the interface that the broker uses to validate records. */
  readonly forRecords: () => Promise<RegisteredSchemas> = lazily(() => this.#openForRecords());

  async #openForRecords(): Promise<RegisteredSchemas> {
    const [registry, { registeredSchemas }] = await Promise.all([
      this.open(),
      import("../tools/registry/registered.ts"),
    ]);
    return registeredSchemas(registry);
  }

  /** The metrics of the sandbox helpers that process schemas; all zero until the registry is loaded. */
  get helpers(): SchemaHelperSample {
    return this.#registry?.helpers ??
      { helpers: 0, waiting: 0, jobs: 0, atLimit: 0, atDeadline: 0, failed: 0 };
  }

  close(): void {
    this.#isClosed = true;
    this.#registry?.close();
    for (const client of this.#clients) client.close();
  }
}
