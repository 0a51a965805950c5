/** DescribeConfigs where a value is longer than strings can be in early versions. */

import assert from "node:assert/strict";
import { BrokerConfig } from "../../../../../src/common/config/broker_config.ts";
import { ByteReader, ByteWriter } from "../../../../../src/common/core/bytes/bytes.ts";
import { silentLogger } from "../../../../../src/common/core/logger.ts";
import { finish } from "../../../../../src/common/core/work/steps.ts";
import { codecOf } from "../../../../../src/common/protocol/codec.ts";
import { describeConfigs } from "../../../../../src/common/protocol/messages/32_describe_configs.ts";
import {
  type DescribeAsker,
  describeConfigsOf,
} from "../../../../../src/engine/server/shared_apis/describe_configs.ts";
import { openAccess } from "../../../../harness/access.ts";

const LONG = `User:${"x".repeat(40_000)}`;
const BROKER = { resourceType: 4, resourceName: "1", configurationKeys: null };

Deno.test("before version 4, DescribeConfigs returns null for a value too long to encode, and still returns the other configs", () => {
  const source = {
    access: openAccess,
    nodeId: 1,
    logger: silentLogger,
    config: BrokerConfig.of({ "super.users": LONG }),
    isTopicName: () => true,
    hasTopic: () => false,
    hasAutomaticFactor: () => false,
    automaticMinIsrOf: () => undefined,
    automaticMinIsrOfNewTopics: () => undefined,
    configsOf: () => new Map<string, string>(),
  };
  const request = {
    resources: [BROKER],
    includeSynonyms: true,
    includeDocumentation: false,
    isOptional: false,
  };
  const counts = new Set<number>();
  for (const apiVersion of [1, 2, 3, 4]) {
    const answer = finish(describeConfigsOf(source, request, { apiVersion } as DescribeAsker));
    const codec = codecOf(describeConfigs.response, apiVersion);
    const writer = new ByteWriter();
    codec.encode(writer, answer);
    const { configs } = codec.decode(new ByteReader(writer.toBytes())).results[0]!;
    const { value, synonyms } = configs.find(({ name }) => name === "super.users")!;
    assert.deepEqual([value, synonyms[0]!.value], apiVersion < 4 ? [null, null] : [LONG, LONG]);
    counts.add(configs.filter((one) => one.value !== null && one.name !== "super.users").length);
  }
  assert.equal(counts.size, 1);
});
