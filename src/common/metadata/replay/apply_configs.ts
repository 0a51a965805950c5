/** Applies ConfigRecords to the metadata. Each record sets or removes one config of one resource. */

import { getOrCreate } from "../../core/collections/maps.ts";
import {
  type ConfigResource,
  type ConfigResourceKey,
  configResourceKey,
  ConfigResourceType,
  type MetadataImage,
  parseConfigResourceKey,
} from "../image.ts";
import type { ConfigRecord } from "../records.ts";

export class ConfigsDelta {
  readonly #base: MetadataImage["configs"];
  readonly #changed = new Map<ConfigResourceKey, Map<string, string>>();

  constructor(base: MetadataImage["configs"]) {
    this.#base = base;
  }

  /** Applies one ConfigRecord. A null value removes the setting, so that the default applies again. */
  set(record: ConfigRecord): void {
    const settings = this.#settings(configResourceKey(record.resourceType, record.resourceName));
    if (record.value === null) settings.delete(record.name);
    else settings.set(record.name, record.value);
  }

  /** Removes the settings of a deleted topic. */
  removeTopic(name: string): void {
    const key = configResourceKey(ConfigResourceType.TOPIC, name);
    if (this.#base.has(key) || this.#changed.has(key)) this.#settings(key).clear();
  }

  apply(): { readonly image: MetadataImage["configs"]; readonly changes: readonly ConfigResource[] } {
    if (this.#changed.size === 0) return { image: this.#base, changes: [] };
    const editor = this.#base.edit();
    for (const [key, settings] of this.#changed) {
      if (settings.size === 0) editor.delete(key);
      else editor.set(key, settings);
    }
    return { image: editor.build(), changes: [...this.#changed.keys()].map(parseConfigResourceKey) };
  }

  /** Returns the mutable settings of a resource. They are copied from the base image on first use. */
  #settings(key: ConfigResourceKey): Map<string, string> {
    return getOrCreate(this.#changed, key, () => new Map(this.#base.get(key)));
  }
}
