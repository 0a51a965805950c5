/** The chart and the plain manifest against a real API server. There is no kubelet, so no pod runs. */

import assert from "node:assert/strict";
import { VERSION } from "../../src/common/core/version.ts";
import { eventually } from "../trial/session.ts";
import { PROGRAMS } from "./downloads.ts";
import { RELEASE, run, shell, startInBackground } from "./tools.ts";

export const PACKED_CHART = `${RELEASE}/sluice-chart-${VERSION}.tgz`;

/** The operator's own definition is in no package. This one makes the kind known, and checks none of its fields. */
const POD_MONITOR = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: "podmonitors.monitoring.coreos.com" },
  spec: {
    group: "monitoring.coreos.com",
    scope: "Namespaced",
    names: { kind: "PodMonitor", plural: "podmonitors" },
    versions: [{
      name: "v1",
      served: true,
      storage: true,
      schema: { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } },
    }],
  },
};

const VALUES = [
  "replicas=5,storage.class=fast,config.log\\.retention\\.ms=3d,podMonitor.enabled=true,runAsUser=null,fsGroup=null",
  "tls.secret=tls,users.secret=users,external.type=NodePort,podMonitor.enabled=true,racksFromZones=true",
  "replicas=1,controllers=1,users.secret=users,external.type=LoadBalancer,external.host=kafka.example",
];

export async function apiServer(folder: string): Promise<void> {
  await startServers(folder);
  const apply = (text: string, ...flags: string[]) =>
    shell(
      'text=$1; shift; kubectl apply --validate=strict --warnings-as-errors -f - "$@" <<<"$text"',
      text,
      ...flags,
    );
  await apply(JSON.stringify(POD_MONITOR));
  await run("kubectl", "wait", "--for=condition=established", `crd/${POD_MONITOR.metadata.name}`);
  const restricted = ["enforce", "warn"].map((mode) => `pod-security.kubernetes.io/${mode}=restricted`);
  await run("kubectl", "label", "namespace", "default", ...restricted);
  await assert.rejects(
    run("kubectl", "create", "deployment", "root", "--image=x", "--warnings-as-errors"),
    /restricted/,
  );

  await run(
    "kubectl",
    "apply",
    "--validate=strict",
    "--warnings-as-errors",
    "-f",
    "scripts/deploy/kubernetes.yaml",
  );
  await run("helm", "lint", "--strict", PACKED_CHART);
  for (const [index, values] of VALUES.entries()) {
    await apply(
      await run("helm", "template", `s${index}`, PACKED_CHART, "--kube-version=1.35.0", "--set", values),
    );
  }

  // As a dependency, it must leave the release's name to the other chart.
  await shell(
    `mkdir -p "$1/charts"; cp "$2" "$1/charts"; printf '%s\\n' "apiVersion: v2" "name: shop" "version: 1.0.0" \\
      "dependencies: [{ name: sluice, version: $3, condition: sluice.enabled }]" >"$1/Chart.yaml"`,
    ...[`${folder}/shop`, PACKED_CHART, VERSION],
  );
  const dependent = await run(
    ...["helm", "template", "shop", `${folder}/shop`, "--kube-version=1.35.0"],
    "--set=sluice.enabled=true,sluice.fullnameOverride=events",
  );
  assert.doesNotMatch(dependent.replace(/^# Source.*/gm, ""), /shop/);
  await apply(dependent);

  await run("helm", "install", "real", PACKED_CHART);
  const upgrade = (values: string) =>
    run("helm", "upgrade", "real", PACKED_CHART, "--no-hooks", "--set", values);
  await upgrade("replicas=5");
  await assert.rejects(upgrade("replicas=5,controllers=5"), /cannot change after the installation/);
  await assert.rejects(upgrade("users.secret=users"), /users.secret cannot change after the installation/);
  await assert.rejects(upgrade("replicas=2"), /expected at least the 3 controllers/);
  await assert.rejects(upgrade("external.type=NodePort"), /would open the cluster to anybody/);
  await assert.rejects(upgrade("racksFromZones=true"), /needs Kubernetes 1.35/);
  await assert.rejects(upgrade("replica=4"), /replica/);
  // Nothing runs the hook here, and so the pods must stay.
  await assert.rejects(run("helm", "upgrade", "real", PACKED_CHART, "--set", "replicas=3", "--timeout=3s"));
  assert.equal(await run("kubectl", "get", "statefulset", "real", "-o", "jsonpath={.spec.replicas}"), "5");
}

async function startServers(folder: string): Promise<void> {
  const variables = {
    PATH: `${PROGRAMS}/bin:${Deno.env.get("PATH")}`,
    KUBECONFIG: `${folder}/config`,
    HOME: folder,
  };
  for (const [name, value] of Object.entries(variables)) Deno.env.set(name, value);
  const token = crypto.randomUUID();
  await shell(
    `cd "$1"; openssl genrsa -out key.pem 2048; echo "$2,admin,1,system:masters" >tokens
    kubectl config set-cluster own --server=https://127.0.0.1:6443 --insecure-skip-tls-verify
    kubectl config set-credentials admin --token="$2"
    kubectl config set-context own --cluster=own --user=admin; kubectl config use-context own`,
    folder,
    token,
  );
  startInBackground(`${folder}/etcd.log`, ["etcd", `--data-dir=${folder}/etcd`, "--unsafe-no-fsync"]);
  startInBackground(`${folder}/server.log`, [
    ...["kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", `--cert-dir=${folder}/certificates`],
    ...[
      "--bind-address=127.0.0.1",
      "--advertise-address=192.0.2.1",
      "--service-cluster-ip-range=10.0.0.0/24",
    ],
    ...[
      `--service-account-key-file=${folder}/key.pem`,
      `--service-account-signing-key-file=${folder}/key.pem`,
    ],
    ...[
      "--service-account-issuer=own",
      `--token-auth-file=${folder}/tokens`,
    ],
  ]);
  await eventually(() => shell("kubectl get --raw /readyz && kubectl get namespace default"));
}
