/** The tree of commands. A command's module is loaded on demand, so that `sluice --version` does not load a broker. */

import type { AnyOperation } from "../tools/admin/operation.ts";
import type { Schema } from "../tools/admin/schema.ts";
import { manualPages } from "../manual/pages.ts";
import type { Command } from "./command.ts";
import type { Group, Leaf } from "./command_tree.ts";
import type { Layout } from "./operation_command.ts";

type ExportOf<Name> = Name extends `${infer First}-${infer Rest}` ? `${First}${Capitalize<Rest>}Command`
  : `${Name & string}Command`;

/** Declares a command whose module exports it as `<name>Command`, for example `listCommand` or `canStopCommand`. */
function command<Name extends string>(
  name: Name,
  brief: string,
  load: () => Promise<Readonly<Record<ExportOf<Name>, Command>>>,
): Leaf {
  const exported = `${name.replace(/-(.)/, (_, letter) => letter.toUpperCase())}Command` as ExportOf<Name>;
  return { name, brief, load: async () => (await load())[exported] };
}

/**
 * Declares a command that is generated from an admin operation. The operation defines its arguments and flags. Without
 * a `table`, it also defines the output columns.
 */
function operation<Output, Item>(
  name: string,
  brief: string,
  load: () => Promise<AnyOperation & { readonly output?: Schema<Output> | undefined }>,
  examples: Command["examples"],
  table?: Layout<Output, Item>,
): Leaf {
  return {
    name,
    brief,
    load: async () =>
      (await import("./operation_command.ts")).commandOf(await load(), { examples, ...table && { table } }),
  };
}

function group(name: string, brief: string, commands: Group["commands"]): Group {
  return { name, brief, commands };
}

export const catalog: Group = {
  name: "sluice",
  brief: "A Kafka-compatible message broker and its tools in a single executable.",
  pages: manualPages,
  commands: [
    command("broker", "Run a broker", () => import("./broker/command.ts")),
    command("controller", "Run a controller without a broker", () => import("./broker/command.ts")),
    group("topic", "Create, list, describe, change, delete and trim topics", [
      command("create", "Create topics", () => import("./topic/create.ts")),
      command("list", "List the topics of a cluster", () => import("./topic/list.ts")),
      command(
        "describe",
        "Show partitions, offsets, sizes and configs",
        () => import("./topic/describe.ts"),
      ),
      operation(
        "producers",
        "List the producers that have written to a topic",
        async () => (await import("../tools/admin/topics/describe.ts")).listProducers,
        [["sluice topic producers orders", "Producer ids with their last write"]],
      ),
      operation(
        "clone",
        "Create an empty topic with the settings of another",
        async () => (await import("../tools/admin/topics/change.ts")).cloneTopic,
        [["sluice topic clone orders --to orders-test", "The same partitions, replicas and configs"]],
      ),
      command("analyze", "Show write rates and batch sizes", () => import("./topic/analyze.ts")),
      command("alter", "Change configs or add partitions", () => import("./topic/alter.ts")),
      command("delete", "Delete topics with all their records", () => import("./topic/delete.ts")),
      command("undelete", "Bring back a deleted topic", () => import("./topic/undelete.ts")),
      command("trim", "Remove old records", () => import("./topic/trim.ts")),
      operation(
        "clean",
        "Compact a topic and apply its retention now",
        async () => (await import("../tools/admin/test_controls/clean_topic.ts")).cleanTopic,
        [["sluice topic clean prices", "Keep only the newest value of each key"]],
      ),
      command("accept-loss", "Accept the loss of corrupt records", () => import("./topic/accept_loss.ts")),
    ]),
    command("produce", "Send lines or JSON as records", () => import("./produce/command.ts")),
    command("consume", "Print the records of topics", () => import("./consume/command.ts")),
    command("work", "Run a command for each record of a queue", () => import("./work/command.ts")),
    group("group", "List, describe, reset and delete consumer and share groups", [
      command("list", "List the groups of a cluster", () => import("./group/list.ts")),
      command("describe", "Show offsets, lag and members", () => import("./group/describe.ts")),
      command("wait", "Wait for a number of members, or for a lag", () => import("./group/wait.ts")),
      command(
        "reset",
        "Change the committed offsets of a group without members",
        () => import("./group/reset.ts"),
      ),
      command("delete", "Delete groups without members", () => import("./group/delete.ts")),
      command(
        "remove-member",
        "Remove members from a group, such as killed consumers",
        () => import("./group/remove_member.ts"),
      ),
      operation(
        "redrive",
        "Requeue the dead-letter records of a share group",
        async () => (await import("../tools/admin/groups/redrive.ts")).redriveGroup,
        [
          ["sluice group redrive workers --dry-run", "Count the dead letters that were not redriven yet"],
          ["sluice group redrive workers --limit 10", "Send ten of them back"],
          ["sluice group redrive workers --job jobs-0@7", "Send only this dead job back"],
        ],
      ),
      operation(
        "jobs",
        "List the waiting, running and failed jobs of a share group",
        async () => (await import("../tools/admin/groups/jobs.ts")).listJobs,
        [
          ["sluice group jobs workers", "The first hundred"],
          [
            "sluice group jobs workers --state retrying --state dead",
            "Failed jobs, with their reasons",
          ],
        ],
      ),
      operation(
        "cancel-job",
        "Cancel a job that is not running",
        async () => (await import("../tools/admin/groups/jobs.ts")).cancelJob,
        [[
          "sluice group cancel-job workers --topic jobs --partition 0 --offset 7",
          "The group never runs it",
        ]],
      ),
      operation(
        "run-job",
        "End the delay or backoff of a job",
        async () => (await import("../tools/admin/groups/jobs.ts")).runJobNow,
        [[
          "sluice group run-job workers --topic jobs --partition 0 --offset 7",
          "The next free worker runs it",
        ]],
      ),
      command("clone", "Create a group with the offsets of another", () => import("./group/transfer.ts")),
      command("export", "Print the committed offsets of groups", () => import("./group/transfer.ts")),
      command("import", "Import exported offsets", () => import("./group/transfer.ts")),
    ]),
    group("backup", "Back up a running cluster, and restore it or one topic", [
      command("create", "Add a restore point to a directory or a bucket", () => import("./backup/create.ts")),
      command("list", "List the restore points", () => import("./backup/list.ts")),
      command("show", "Show the topics and committed offsets of a point", () => import("./backup/list.ts")),
      command("verify", "Read the whole backup, and check every batch", () => import("./backup/list.ts")),
      command("prune", "Remove old restore points", () => import("./backup/prune.ts")),
      command("restore", "Restore the cluster or one topic", () => import("./backup/restore.ts")),
    ]),
    group("mirror", "Copy topics from another cluster, with the same offsets", [
      command("create", "Start mirroring a Kafka or Sluice cluster", () => import("./mirror/create.ts")),
      command("status", "Show state, lag and what is not mirrored", () => import("./mirror/status.ts")),
      command("verify", "Compare a mirror with its source", () => import("./mirror/status.ts")),
      command("alter", "Change patterns, rate limit or credentials", () => import("./mirror/create.ts")),
      operation(
        "pause",
        "Stop copying for now",
        async () => (await import("../tools/admin/mirrors/change.ts")).pauseMirror,
        [["sluice mirror pause production", "The topics stay readable"]],
      ),
      operation(
        "resume",
        "Continue a paused mirror",
        async () => (await import("../tools/admin/mirrors/change.ts")).resumeMirror,
        [["sluice mirror resume production", "From where it was paused"]],
      ),
      command("promote", "Stop mirroring and make the topics writable", () => import("./mirror/promote.ts")),
      command("delete", "Delete a mirror and keep its topics", () => import("./mirror/promote.ts")),
    ]),
    group("schema", "Show, register, check and move the schemas of a registry", [
      command("list", "List subjects with their versions and ids", () => import("./schema/list.ts")),
      command("show", "Print the text of a schema", () => import("./schema/show.ts")),
      command("register", "Register a schema under a subject", () => import("./schema/register.ts")),
      command(
        "check",
        "Check whether a schema is compatible with its subject",
        () => import("./schema/register.ts"),
      ),
      command(
        "compatibility",
        "Show or set the compatibility level of a subject",
        () => import("./schema/settings.ts"),
      ),
      command(
        "mode",
        "Show or set the mode of a subject or the registry",
        () => import("./schema/settings.ts"),
      ),
      command("delete", "Delete a subject or a version", () => import("./schema/delete.ts")),
      command("export", "Print all versions as JSON lines", () => import("./schema/transfer.ts")),
      command("import", "Register exported schemas with their ids", () => import("./schema/transfer.ts")),
    ]),
    group("config", "Show and set the configs of topics, brokers and groups", [
      command("list", "List configs, and where their values come from", () => import("./admin/config.ts")),
      command("get", "Print the value of one config", () => import("./admin/config.ts")),
      command("set", "Set configs, or reset them to their defaults", () => import("./admin/config.ts")),
    ]),
    command(
      "apply",
      "Make topics, users, ACLs and more match a file",
      () => import("./apply/command.ts"),
    ),
    command("export", "Print a cluster's settings as a file for apply", () => import("./apply/command.ts")),
    group("user", "Create, list and delete users, and set their passwords", [
      command("create", "Create a user who authenticates with a password", () => import("./admin/user.ts")),
      operation(
        "list",
        "List the users of a cluster",
        async () => (await import("../tools/admin/access/users.ts")).listUsers,
        [["sluice user list", "List all users"]],
        {
          rows: ({ users }) => users,
          columns: {
            USER: "name",
            MECHANISMS: (one) => one.mechanisms.map(({ name }) => name).join(","),
          },
        },
      ),
      command("password", "Change the password of a user", () => import("./admin/user.ts")),
      operation(
        "delete",
        "Delete a user",
        async () => (await import("../tools/admin/access/users.ts")).deleteUser,
        [["sluice user delete alice", "Delete a user"]],
      ),
    ]),
    group("transaction", "List, describe and abort transactions", [
      command(
        "list",
        "List transactional ids, or hanging transactions",
        () => import("./transaction/list.ts"),
      ),
      command(
        "describe",
        "Show the state and the partitions of transactions",
        () => import("./transaction/describe.ts"),
      ),
      command("abort", "Abort open or hanging transactions", () => import("./transaction/abort.ts")),
    ]),
    group("acl", "Manage permissions (ACLs)", [
      command("list", "List ACLs", () => import("./admin/acl.ts")),
      command("add", "Allow or deny operations to a user", () => import("./admin/acl.ts")),
      command("remove", "Remove ACLs", () => import("./admin/acl.ts")),
      operation(
        "explain",
        "Show what a user may do, or who may use a resource",
        async () => (await import("../tools/admin/access/explain.ts")).explainAccess,
        [
          ["sluice acl explain --for alice", "What alice may do"],
          ["sluice acl explain --resource topic:orders", "Who may use a topic"],
        ],
      ),
    ]),
    group("quota", "Limit the throughput and requests of clients", [
      command(
        "list",
        "List the quotas of users, client ids and addresses",
        () => import("./admin/quota.ts"),
      ),
      command("add", "Set quotas", () => import("./admin/quota.ts")),
      command("remove", "Remove quotas", () => import("./admin/quota.ts")),
    ]),
    group("cluster", "Show and manage a cluster: state, quorum, replicas, leaders, brokers", [
      command(
        "status",
        "Show controllers, brokers, replication and reassignments",
        () => import("./cluster/status.ts"),
      ),
      command(
        "quorum",
        "Show the quorum of controllers, or change its voters",
        () => import("./cluster/quorum.ts"),
      ),
      command("connections", "List the clients that are connected", () => import("./cluster/connections.ts")),
      command("reassign", "Reassign partitions to other brokers", () => import("./cluster/reassign.ts")),
      command(
        "disks",
        "Show the disks of brokers, and move replicas between them",
        () => import("./cluster/disks.ts"),
      ),
      command("elect", "Elect leaders of partitions", () => import("./cluster/elect.ts")),
      command(
        "can-stop",
        "Check whether a node can be stopped safely",
        () => import("./cluster/can_stop.ts"),
      ),
      command("drain", "Move all replicas off a broker", () => import("./cluster/drain.ts")),
      command("remove", "Decommission a node: remove it permanently", () => import("./cluster/remove.ts")),
      command(
        "format",
        "Prepare the data directory of the first node of a new cluster",
        () => import("./cluster/offline/format.ts"),
      ),
      command(
        "recover",
        "Recover a cluster that has lost most of its controllers",
        () => import("./cluster/offline/recover.ts"),
      ),
      command(
        "handover",
        "Prepare a stopped node with tiered storage for Apache Kafka",
        () => import("./cluster/offline/handover.ts"),
      ),
      command(
        "balance",
        "Rebalance replicas and leaders across the brokers",
        () => import("./cluster/balance.ts"),
      ),
      operation(
        "features",
        "Show the levels of metadata.version and other features",
        async () => (await import("../tools/admin/cluster/features.ts")).describeFeatures,
        [["sluice cluster features", "Check whether an upgrade is finished"]],
        {
          rows: (features) => features,
          columns: {
            FEATURE: "name",
            LEVEL: "level",
            SUPPORTED: "supportedLevel",
          },
        },
      ),
      command(
        "upgrade",
        "Finish an upgrade by raising the feature levels",
        () => import("./cluster/upgrade.ts"),
      ),
      command(
        "reset",
        "Delete all topics, groups and schemas of a test cluster",
        () => import("./cluster/reset.ts"),
      ),
      command(
        "log-level",
        "Show or set the log level of running brokers",
        () => import("./cluster/log_level.ts"),
      ),
    ]),
    command(
      "certificate",
      "Create certificates for nodes and clients",
      () => import("./certificate/command.ts"),
    ),
    group("log", "Read and verify the files of a data directory", [
      command(
        "dump",
        "Print the contents of segments, indexes, snapshots and checkpoints",
        () => import("./log/dump/command.ts"),
      ),
      command(
        "verify",
        "Check every batch, index and checkpoint of a data directory",
        () => import("./log/verify/command.ts"),
      ),
    ]),
    group("stream", "Run stream applications written in TypeScript", [
      command(
        "run",
        "Run an application on this machine against a cluster",
        () => import("./stream/run_command.ts"),
      ),
      command(
        "test",
        "Run an application over a file of records, without a broker",
        () => import("./stream/test.ts"),
      ),
      command(
        "deploy",
        "Deploy an application to the brokers of a cluster",
        () => import("./stream/deployed/deploy_command.ts"),
      ),
      command("query", "Query a state store of a running application", () => import("./stream/query.ts")),
      command("reset", "Delete the state of an application", () => import("./stream/reset.ts")),
      command(
        "list",
        "List the deployed applications and their status",
        () => import("./stream/deployed/manage.ts"),
      ),
      command("logs", "Print the logs of a deployed application", () => import("./stream/deployed/logs.ts")),
      command("pause", "Pause a deployed application", () => import("./stream/deployed/manage.ts")),
      command("resume", "Resume a paused application", () => import("./stream/deployed/manage.ts")),
      command(
        "remove",
        "Stop and remove a deployed application",
        () => import("./stream/deployed/manage.ts"),
      ),
    ]),
    command(
      "dashboard",
      "Serve the dashboard and REST for any Kafka",
      () => import("./dashboard/command.ts"),
    ),
    command("bench", "Measure the throughput and latency of a cluster", () => import("./bench/command.ts")),
    command("doctor", "Check a cluster for common problems", () => import("./doctor/command.ts")),
    group("telemetry", "Collect the metrics that clients report about themselves", [
      operation(
        "subscribe",
        "Ask clients to report their metrics",
        async () => (await import("../tools/admin/cluster/telemetry.ts")).subscribeToClients,
        [
          ["sluice telemetry subscribe all", "Latencies, queue times, errors and rebalances of all clients"],
          [
            "sluice telemetry subscribe shop --match 'client_id=shop-.*' --metrics '*'",
            "All metrics of some clients",
          ],
        ],
      ),
      operation(
        "list",
        "List the subscriptions",
        async () => (await import("../tools/admin/cluster/telemetry.ts")).listSubscriptions,
        [["sluice telemetry list", "Their clients, metrics and intervals"]],
      ),
      operation(
        "unsubscribe",
        "Delete a subscription",
        async () => (await import("../tools/admin/cluster/telemetry.ts")).unsubscribeFromClients,
        [["sluice telemetry unsubscribe all", "Its clients stop reporting"]],
      ),
    ]),
    group("context", "Save cluster connections and switch between them", [
      command("list", "List the saved contexts", () => import("./contexts/context_command.ts")),
      command(
        "set",
        "Save a cluster connection as a context, and use it",
        () => import("./contexts/context_command.ts"),
      ),
      command("use", "Switch to another context", () => import("./contexts/context_command.ts")),
      command("remove", "Remove a context", () => import("./contexts/context_command.ts")),
    ]),
    group("fault", "Make the requests of clients fail on a test broker", [
      command("add", "Add a rule that fails or delays requests", () => import("./admin/fault.ts")),
      command("list", "List the rules and their hits", () => import("./admin/fault.ts")),
      operation(
        "remove",
        "Remove a rule",
        async () => (await import("../tools/admin/test_controls/faults.ts")).removeFault,
        [["sluice fault remove 3f2a9c1e", "Remove the rule with this id"]],
      ),
      operation(
        "clear",
        "Remove all rules",
        async () => (await import("../tools/admin/test_controls/faults.ts")).clearFaults,
        [["sluice fault clear", "Let all requests succeed again"]],
      ),
    ]),
    command(
      "demo",
      "Run a local demo cluster with simulated failures",
      () => import("./demo/command.ts"),
    ),
    {
      name: "help",
      brief: "Explain a command, or print a page of the manual",
      load: async () => (await import("./help/command.ts")).helpCommand(catalog),
    },
    {
      name: "completions",
      brief: "Print completions for a shell",
      load: async () => (await import("./completions.ts")).completionsCommand,
    },
  ],
};
