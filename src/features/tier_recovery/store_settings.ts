/** Builds the tiered storage settings from a node's configs. */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { UsageError } from "../../common/core/errors.ts";
import type { SegmentFormat } from "../../engine/tier/encoding/encoded_store.ts";
import type { KeyPairFiles, StoreSettings } from "../../engine/tier/store/open_store.ts";
import { credentialSources } from "../../common/security/aws/credential_sources.ts";

export function storeSettings(config: BrokerConfig): Omit<StoreSettings, "url"> {
  return {
    region: config.get("remote.storage.region"),
    endpoint: config.get("remote.storage.endpoint"),
    isPathStyle: config.get("remote.storage.path.style"),
    caFile: config.get("remote.storage.ca.file"),
    credentials: credentialSources(config),
    format: segmentFormat(config),
    keyPairs: new Map(
      config.get("rsm.config.encryption.key.pairs").map((id) => [id, keyPairFiles(config, id)]),
    ),
  };
}

function segmentFormat(config: BrokerConfig): SegmentFormat {
  const isCompressed = config.get("rsm.config.compression.enabled");
  const isHeuristic = config.get("rsm.config.compression.heuristic.enabled");
  const isEncrypted = config.get("rsm.config.encryption.enabled");
  const keyPairId = config.get("rsm.config.encryption.key.pair.id");
  const pairs = config.get("rsm.config.encryption.key.pairs");
  if (isEncrypted && (keyPairId === null || !pairs.includes(keyPairId))) {
    const given = keyPairId === null ? "is not set" : `is "${keyPairId}"`;
    throw new UsageError(
      `rsm.config.encryption.key.pair.id ${given}; set it to one of the ids in ` +
        "rsm.config.encryption.key.pairs",
    );
  }
  return {
    chunkBytes: config.get("rsm.config.chunk.size"),
    compression: !isCompressed ? "never" : isHeuristic ? "unless-batches-are" : "always",
    keyPairId: isEncrypted ? keyPairId : null,
  };
}

/** Returns the file paths of the public and the private key of the key pair `id`. */
function keyPairFiles(config: BrokerConfig, id: string): KeyPairFiles {
  const pathIn = (name: string) => {
    const ownName = name.replace(".ID.", `.${id}.`);
    const path = config.statics.get(ownName)?.text ?? "";
    if (path === "") throw new UsageError(`${ownName} is not set; set it to the path of a PEM file`);
    return path;
  };
  return {
    publicKey: pathIn("rsm.config.encryption.key.pairs.ID.public.key.file"),
    privateKey: pathIn("rsm.config.encryption.key.pairs.ID.private.key.file"),
  };
}
