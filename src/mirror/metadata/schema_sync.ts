/**
 * Copies the schemas of the source's registry with their ids, as `sluice schema export` and `import` do.
 *
 * The mirror's coordinator calls `run` periodically, and with `isFinal` before a promotion (the cutover to this
 * cluster). Failures are thrown, so the returned list of notices is always empty.
 */

import { carryOut, mustBeDone } from "../../admin/plan.ts";
import { exportSchemas, versionsOf } from "../../admin/schemas/export.ts";
import { planImport } from "../../admin/schemas/import.ts";
import type { MirrorNotice } from "../../protocol/own/mirrors.ts";
import type { MirrorContext, MirrorNode } from "../context.ts";
import { openSourceRegistry } from "../source_client.ts";

export class SchemaSync {
  readonly #mirror: MirrorContext;
  readonly #node: MirrorNode;
  /** Identifies the versions of the last complete import. */
  #imported = "";

  constructor(mirror: MirrorContext, node: MirrorNode) {
    this.#mirror = mirror;
    this.#node = node;
  }

  async run({ isFinal }: { readonly isFinal: boolean }): Promise<MirrorNotice[]> {
    const source = await openSourceRegistry(this.#mirror.settings, this.#mirror.broker);
    if (source === null) return [];
    const versions = JSON.stringify(
      (await versionsOf(source, "")).map((
        { subject, version, id, deleted },
      ) => [subject, version, id, deleted]),
    );
    // An export needs one request for each subject, so configs are read only with new versions and for a promotion.
    if (versions === this.#imported && !isFinal) return [];
    const plan = await planImport(await this.#node.openRegistry(), await exportSchemas(source, ""));
    if (!this.#mirror.isRunning) return [];
    mustBeDone(await carryOut(null, plan));
    this.#imported = versions;
    return [];
  }
}
