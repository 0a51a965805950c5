/** Lookups in a metadata image, for the layers that do not know the image's type. */

import type { Uuid } from "../core/ids.ts";
import { configResourceKey, type MetadataImage } from "./image.ts";

export function lookupsOf({ topics, configs }: MetadataImage) {
  return {
    topicName: (id: string) => topics.byId.get(id as Uuid)?.name,
    configs: (resourceType: number, name: string) => configs.get(configResourceKey(resourceType, name)),
  };
}
