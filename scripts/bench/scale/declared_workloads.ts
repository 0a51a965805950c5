/** A workload for each Kafka API, HTTP endpoint and admin operation, with the sample requests of the permission tests. */

import { operations } from "../../../src/admin/operations.ts";
import { errorIn } from "../../../src/client/group/coordinator_client.ts";
import { nodeEndpoints } from "../../../src/http/login/needs.ts";
import { registryRoutes } from "../../../src/http/registry/routes/routes.ts";
import { ErrorCode, errorInfo } from "../../../src/protocol/error_codes.ts";
import { allApis } from "../../../tests/harness/permissions/apis.ts";
import { sampleInputOf } from "../../../tests/harness/permissions/sample_inputs.ts";
import { SAMPLES } from "../../../tests/harness/permissions/samples.ts";
import { ID_OF, permissionsCases } from "../../../tests/harness/permissions_cases.ts";
import type { CompanyCluster } from "./company_cluster.ts";
import type { Workload } from "./meter.ts";

type User = CompanyCluster["users"]["admin"];

/** These would take the cluster apart, so they are only previewed. */
const PREVIEWED_ROUTES = ["POST /cluster/reset", "POST /brokers/{broker}/drain"];

let sampleCount = 0;

export async function declaredWorkloads(company: CompanyCluster, user: User): Promise<Workload[]> {
  return [
    ...await kafkaRequests(user),
    ...otherOperations(user),
    ...registryReads(company, user),
    ...endpoints(company, user),
  ];
}

/** An API without a sample is reported as not measured. */
async function kafkaRequests({ cluster }: User): Promise<Workload[]> {
  const connection = await cluster.connectionTo(1);
  const { topicId } = await cluster.topic("orders");
  const withIds = (value: unknown): unknown => {
    if (typeof value === "string" && value.startsWith(ID_OF)) return topicId;
    if (Array.isArray(value)) return value.map(withIds);
    if (value?.constructor !== Object) return value;
    return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, withIds(one)]));
  };
  return allApis.filter((api) => connection.versionsOf(api) !== undefined).map((api) => ({
    name: api.name,
    prepare() {
      const sample = permissionsCases.find((one) => one.api === api.key && !one.onController);
      if (sample === undefined) throw new Error("it has no sample request");
      const body = typeof sample.body === "function" ? sample.body("admin") : sample.body;
      const version = sample.versions?.[1] ?? api.request.versions.max;
      return {
        async act() {
          const errorCode = errorIn(await cluster.send(1, api, withIds(body) as never, { version }));
          return errorCode === ErrorCode.NONE ? "" : errorInfo(errorCode).name;
        },
      };
    },
  }));
}

function otherOperations({ cluster }: User): Workload[] {
  return operations.filter(({ route }) => route === undefined || PREVIEWED_ROUTES.includes(route)).map((
    operation,
  ) => ({
    name: "preview" in operation ? `${operation.name} (preview)` : operation.name,
    prepare: () => ({
      async act() {
        const input = sampleInputOf(operation);
        await ("preview" in operation ? operation.preview(cluster, input) : operation.run(cluster, input));
      },
    }),
  }));
}

function registryReads({ topics }: CompanyCluster, { rest }: User): Workload[] {
  return registryRoutes.filter(({ method }) => method === "GET").map(({ path }) => {
    const address = filled(path, (param) => param === "subject" ? `${topics.at(-1)}-value` : "1");
    return {
      name: `registry GET ${path}`,
      prepare: () => ({ act: async () => await remarkOn(await rest.request("GET", address)) }),
    };
  });
}

function endpoints(company: CompanyCluster, { rest }: User): Workload[] {
  return nodeEndpoints.map(({ method, path }): Workload => ({
    name: `${method} ${path}`,
    async prepare() {
      const prepare = SAMPLES[`${method} ${path}`];
      const name = method === "GET" && prepare === undefined ? "sample" : `sample-${++sampleCount}`;
      if (name !== "sample") await company.createResources(name);
      const { query = "", body = {}, params: own } = await prepare?.(name, company) ?? {};
      const params: Record<string, string> = { broker: "1", partition: "0", ...own };
      const address = `${filled(path, (param) => params[param] ?? name)}?${query}`;
      return {
        act: async () =>
          await remarkOn(
            await rest.request(method, address, method === "GET" || method === "DELETE" ? {} : { body }),
          ),
        // The cluster must keep its size, and no mirror or fault rule may go on running.
        async cleanUp() {
          if (name === "sample") return;
          if (path.startsWith("/mirrors")) await company.admin.ask("DELETE", `/mirrors/${name}`);
          if (path.startsWith("/faults")) await company.admin.ask("DELETE", "/faults");
          for (const kind of ["consumer-groups", "topics"]) {
            await company.admin.ask("DELETE", `/${kind}/${name}`);
          }
        },
      };
    },
  })).filter(({ name }) => !PREVIEWED_ROUTES.includes(name));
}

function filled(path: string, valueOf: (param: string) => string): string {
  return path.replaceAll(/\{(\w+)\}/g, (_, param) => valueOf(param));
}

/** Reads a response. The dashboard's events never end, and are read until they have the groups. */
async function remarkOn({ body, url, ok, status }: Response): Promise<string> {
  for await (const part of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    if (url.includes("/dashboard/events") && part.includes('"groups":[')) break;
  }
  return ok ? "" : `status ${status}`;
}
