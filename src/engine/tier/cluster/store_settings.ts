/** Builds the remote storage settings from a node's configs. */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { UsageError } from "../../../common/core/errors.ts";
import type { SegmentFormat } from "../encoding/encoded_store.ts";
import type { KeyPairFiles, StoreSettings } from "../store/open_store.ts";
import type { CredentialSources } from "../s3/credentials.ts";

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

/** Returns the configured sources of AWS credentials. */
export function credentialSources(config: BrokerConfig): CredentialSources {
  const accessKeyId = config.get("remote.storage.access.key.id");
  const secretAccessKey = config.get("remote.storage.secret.access.key");
  const sessionToken = config.get("remote.storage.session.token") ?? undefined;
  const isGiven = accessKeyId !== null && secretAccessKey !== null;
  const containerUrl = config.get("remote.storage.container.credentials.url");
  return {
    given: isGiven ? { accessKeyId, secretAccessKey, sessionToken } : null,
    webIdentity: isGiven ? null : webIdentity(config),
    tokenService: {
      endpoint: config.get("remote.storage.sts.endpoint"),
      region: config.get("remote.storage.region"),
    },
    credentialsFile: config.get("remote.storage.credentials.file"),
    configFile: config.get("remote.storage.config.file"),
    profile: config.get("remote.storage.profile"),
    container: isGiven || containerUrl === null ? null : {
      url: containerUrl,
      tokenFile: config.get("remote.storage.container.token.file"),
      token: config.get("remote.storage.container.token"),
    },
    instanceEndpoint: isGiven ? null : config.get("remote.storage.instance.metadata.endpoint"),
  };
}

function webIdentity(config: BrokerConfig): CredentialSources["webIdentity"] {
  const tokenFile = config.get("remote.storage.web.identity.token.file");
  if (tokenFile === null) return null;
  const roleArn = config.get("remote.storage.role.arn");
  if (roleArn === null) {
    throw new UsageError(
      "remote.storage.role.arn is not set; set it to the role to assume with the web identity token in " +
        `${tokenFile}`,
    );
  }
  return { roleArn, tokenFile, sessionName: config.get("remote.storage.role.session.name") ?? "sluice" };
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
