/** Prepares the metadata for DescribeConfigs, which shows the values of automatic replication as defaults. */

import { ConfigResourceType } from "../protocol/config_resources.ts";
import { configsOf, type MetadataImage } from "./image.ts";
import { type Neighbourhood, replicaPlaces } from "./machines.ts";
import {
  AUTOMATIC_MIN_ISR,
  AUTOMATIC_REPLICAS,
  automaticFactor,
  hasAutomaticMinIsr,
  hasMark,
  isMinIsrNamed,
  namedTopicConfigs,
} from "./replication_marks.ts";

/** The lookups of configs in the image that `current` returns. */
export function describedConfigs(current: () => MetadataImage) {
  return {
    configsOf: (type: number, name: string) =>
      type === ConfigResourceType.TOPIC
        ? namedTopicConfigs(current(), name)
        : configsOf(current(), type, name),
    hasAutomaticFactor: (topic: string) => {
      const id = current().topics.byName.get(topic)?.id;
      return id !== undefined && hasMark(current(), ["automaticFactor", id]);
    },
    automaticMinIsrOf: (topic: string) =>
      hasAutomaticMinIsr(current(), topic) ? AUTOMATIC_MIN_ISR : undefined,
    automaticMinIsrOfNewTopics: ({ statics, clusterDefaults, values }: NodeConfig) => {
      const cluster = { configs: clusterDefaults, namesMinIsr: hasMark(current(), ["namedMinIsr"]) };
      const isChosen = values["default.replication.automatic"] && !isMinIsrNamed(statics, cluster);
      return isChosen && values["default.replication.factor"] >= AUTOMATIC_REPLICAS
        ? AUTOMATIC_MIN_ISR
        : undefined;
    },
  };
}

/** The part of a node's config that is needed here. */
interface NodeConfig {
  readonly statics: ReadonlyMap<string, unknown>;
  readonly clusterDefaults: ReadonlyMap<string, string>;
  readonly values: Neighbourhood & {
    readonly "default.replication.automatic": boolean;
    readonly "default.replication.factor": number;
  };
  setDerivedDefaults(
    defaults: { "default.replication.automatic": boolean; "default.replication.factor": number },
  ): void;
}

/** Gives a node the defaults that the controller applies, so that it describes them correctly. */
export function applyReplicationDefaults(config: NodeConfig, image: MetadataImage): void {
  const name = "default.replication.automatic";
  const formed = hasMark(image, ["formedAutomatic"]);
  const isOn = config.clusterDefaults.has(name) || config.statics.has(name) ? config.values[name] : formed;
  const factor = isOn ? automaticFactor(replicaPlaces([...image.brokers.values()], config.values)) : 1;
  config.setDerivedDefaults({ [name]: formed, "default.replication.factor": factor });
}
