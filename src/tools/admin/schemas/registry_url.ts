/** The address of a schema registry, as people type it. */

import type { Cluster } from "../../../client/cluster.ts";
import { mustSucceed } from "../../../client/errors.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { REGISTRY_ADDRESS_CONFIGS } from "../../../common/config/table/access/http.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { describeConfigs } from "../../../common/protocol/messages/32_describe_configs.ts";

/** Validates a registry URL, and returns it without a trailing slash. */
export function parseUrl(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : null;
  if (url === null || !/^https?:$/.test(url.protocol)) {
    throw new UsageError(
      `invalid registry URL "${text}"; expected a URL such as http://127.0.0.1:8080`,
    );
  }
  if (url.username !== "" || url.password !== "") {
    throw new UsageError(
      "credentials are not allowed in the registry URL, because all users of this machine can see them; " +
        "use --user NAME",
    );
  }
  return url.origin + url.pathname.replace(/\/+$/, "");
}

/** Reads the configs that state where a broker serves the schema registry. Sluice shows them to every user. */
export async function registryAddressConfigs(
  cluster: Cluster,
  brokerId: number,
): Promise<Map<string, string | null>> {
  const resource = { resourceType: ConfigResourceType.BROKER, resourceName: String(brokerId) };
  const { results } = await cluster.send(brokerId, describeConfigs, {
    resources: [{ ...resource, configurationKeys: REGISTRY_ADDRESS_CONFIGS }],
  });
  mustSucceed(`cannot describe the configs of broker ${brokerId}`, results[0]!);
  return new Map(results[0]!.configs.map(({ name, value }) => [name, value]));
}
