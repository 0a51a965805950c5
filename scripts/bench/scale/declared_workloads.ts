/** A workload for each Kafka API, HTTP endpoint and admin operation, with the sample requests of the permission tests. */

import { operations } from "../../../src/tools/admin/operations.ts";
import { nodeEndpoints } from "../../../src/tools/http/login/needs.ts";
import { registryRoutes } from "../../../src/tools/http/registry/routes/routes.ts";
import { ErrorCode, errorInfo } from "../../../src/common/protocol/error_codes.ts";
import type { Api } from "../../../src/common/protocol/schema.ts";
import { allApis } from "../../../tests/harness/permissions/apis.ts";
import { sampleInputOf } from "../../../tests/harness/permissions/sample_inputs.ts";
import { SAMPLES } from "../../../tests/harness/permissions/samples.ts";
import { ID_OF, permissionsCases } from "../../../tests/harness/permissions_cases.ts";
import { sleep } from "../peers/process.ts";
import type { CompanyCluster } from "./company_cluster.ts";
import type { Workload } from "./meter.ts";
import { REQUEST_SAMPLES } from "./request_samples.ts";

type User = CompanyCluster["users"]["admin"];

/** These would take the cluster apart, so they are only previewed. */
const PREVIEWED_ROUTES = ["POST /cluster/reset", "POST /brokers/{broker}/drain"];

const EVENTS_PATH = "/dashboard/events";
/** The dashboard's sampler outlives its last page by about a second. A run within that time would reuse its data. */
const SAMPLER_STOP_MS = 3_000;

export async function declaredWorkloads(company: CompanyCluster, user: User): Promise<Workload[]> {
  return [
    ...await kafkaRequests(company, user),
    ...otherOperations(user),
    ...registryReads(company, user),
    ...endpoints(company, user),
  ];
}

/** An API without a sample that succeeds is reported as not measured. */
async function kafkaRequests(company: CompanyCluster, { cluster }: User): Promise<Workload[]> {
  const connection = await cluster.connectionTo(1);
  return allApis.filter((api) => connection.versionsOf(api) !== undefined).map((api) => ({
    name: api.name,
    async prepare() {
      const prepare = REQUEST_SAMPLES[api.name];
      if (prepare === undefined && permissionSample(api) === undefined) {
        throw new Error("it has no sample request");
      }
      const name = await company.unusedName();
      await company.createResources(name);
      const { topicId } = await cluster.topic(name);
      const send = async <Response>(apiName: string, fields: object) => {
        const sent = allApis.find((one) => one.name === apiName)!;
        const body = { ...withNames(permissionSample(sent), { name, topicId }) as object, ...fields };
        const response = await cluster.send(1, sent, body as never);
        mustHaveNoError(response);
        return response as Response;
      };
      const fields = await prepare?.({ company, name, topicId, groupId: await company.unusedName(), send });
      return {
        act: async () => void await send(api.name, fields ?? {}),
        cleanUp: () => company.deleteResources(name),
      };
    },
  }));
}

function permissionSample({ key }: Api): object | undefined {
  const body = permissionsCases.find((one) => one.api === key && !one.onController)?.body;
  return typeof body === "function" ? body("admin") : body;
}

/** Replaces the topic and the group of the permission tests. */
function withNames(value: unknown, own: { readonly name: string; readonly topicId: string }): unknown {
  if (value === "orders" || value === "readers") return own.name;
  if (typeof value === "string" && value.startsWith(ID_OF)) return own.topicId;
  if (Array.isArray(value)) return value.map((one) => withNames(one, own));
  if (value?.constructor !== Object) return value;
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, withNames(one, own)]));
}

function mustHaveNoError(part: unknown): void {
  if (typeof part !== "object" || part === null || ArrayBuffer.isView(part)) return;
  for (const [name, value] of Object.entries(part)) {
    if (/errorCode$/i.test(name) && value !== ErrorCode.NONE) {
      throw new Error(`its sample is refused with ${errorInfo(value).name}`);
    }
    mustHaveNoError(value);
  }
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
      const name = method === "GET" && prepare === undefined
        ? "sample"
        : await company.unusedName(path.startsWith("/transactions") ? "transaction" : "group");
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
          if (path === EVENTS_PATH) await sleep(SAMPLER_STOP_MS);
          if (name === "sample") return;
          if (path.startsWith("/mirrors")) await company.admin.ask("DELETE", `/mirrors/${name}`);
          if (path.startsWith("/faults")) await company.admin.ask("DELETE", "/faults");
          await company.deleteResources(name);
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
    if (url.includes(EVENTS_PATH) && part.includes('"groups":[')) break;
  }
  return ok ? "" : `status ${status}`;
}
