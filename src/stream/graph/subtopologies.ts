/** Splits an application into subtopologies, which are connected to each other only through topics. */

import { mergedLists } from "../../common/core/collections/lists.ts";
import { UsageError } from "../../common/core/errors.ts";
import { KeyForm } from "../../common/serdes/key_form.ts";
import type { Node, TopicName } from "./node.ts";
import type { Application } from "./application.ts";
import type { StoreSpec } from "../stores/store.ts";
import { joinedWith, type StoreDescription, type Subtopology, topicOf, type Topology } from "./topology.ts";

/**
 * Groups the operators in declaration order. Operators are in the same group if they are connected, or if they share a
 * source topic or a store.
 */
function groupsOf(nodes: readonly Node[], nameOf: (topic: TopicName) => string): Node[][] {
  const groupOf = new Map<Node, Node[]>(nodes.map((node) => [node, [node]]));
  const join = (one: Node, other: Node) => {
    const into = groupOf.get(one)!;
    const from = groupOf.get(other)!;
    if (into === from) return;
    into.push(...from);
    for (const node of from) groupOf.set(node, into);
  };
  const firstWith = new Map<unknown, Node>();
  for (const node of nodes) {
    for (const child of node.children) join(node, child);
    for (const shared of [...node.source === undefined ? [] : [nameOf(node.source)], ...node.stores]) {
      const first = firstWith.get(shared);
      if (first === undefined) firstWith.set(shared, node);
      else join(first, node);
    }
  }
  const order = new Map(nodes.map((node, index) => [node, index]));
  return [...new Set(groupOf.values())].map((group) =>
    group.sort((one, other) => order.get(one)! - order.get(other)!)
  );
}

/**
 * Checks that names are unique. Two stores with the same changelog would mix their rows, and two repartition topics
 * with the same name would mix their records.
 */
function checkNames({ nodes, globals }: Application): void {
  const stores = new Set([...nodes.flatMap(({ stores }) => stores), ...globals.map(({ spec }) => spec)]);
  const topics = nodes.flatMap(({ sink }) => sink?.repartition === undefined ? [] : sink);
  for (const [what, named] of [["stores", [...stores]], ["repartition topics", topics]] as const) {
    const names = new Set<string>();
    for (const { name } of named) {
      if (names.has(name)) {
        throw new UsageError(`the application has two ${what} named "${name}"; names must be unique`);
      }
      names.add(name);
    }
  }
}

/**
 * The topology of an application that runs with an application id. Throws `UsageError` when a name is used twice. Also
 * records the repartition topics in `program.schemas`.
 */
export function topologyOf(application: Application, applicationId: string): Topology {
  checkNames(application);
  const nameOf = (topic: TopicName) => topicOf(applicationId, topic);
  const describe = (spec: StoreSpec): StoreDescription => ({
    name: spec.name,
    spec,
    changelog: {
      topic: `${applicationId}-${spec.name}-changelog`,
      retentionMs: spec.retentionMs,
      ...(spec.historyMs === undefined ? {} : { historyMs: spec.historyMs }),
    },
  });
  const subtopologies = groupsOf(application.nodes, nameOf).map((nodes, id): Subtopology => {
    const sources = [
      ...new Set(nodes.flatMap(({ source }) => source === undefined || source.pattern ? [] : nameOf(source))),
    ];
    const written = nodes.flatMap(({ sink }) => sink ?? []);
    return {
      id,
      nodes,
      sources,
      patterns: nodes.flatMap(({ source }) => source?.pattern ?? []),
      copartitioned: mergedLists(application.copartitioned.map((topics) => topics.map(nameOf)))
        .filter((topics) => topics.length > 1 && topics.every((topic) => sources.includes(topic))),
      repartitions: written.flatMap((topic) =>
        topic.repartition === undefined ? [] : { topic: nameOf(topic), ...topic.repartition }
      ),
      sinks: [...new Set(written.filter(({ repartition }) => repartition === undefined).map(nameOf))],
      stores: [...new Set(nodes.flatMap(({ stores }) => stores))].map(describe),
    };
  });
  const repartitions = subtopologies.flatMap((one) => one.repartitions).map(({ topic }) => topic);
  const isOwn = (topic: string) =>
    joinedWith({ subtopologies }, topic).every((one) => repartitions.includes(one));
  application.schemas.repartitions = new Map(repartitions.map((topic) => [topic, { isOwn: isOwn(topic) }]));
  return {
    applicationId,
    subtopologies,
    globalTables: application.globals,
    schemas: application.schemas,
    families: [...application.families].sort(([one], [other]) => other.length - one.length),
    keyForm: new KeyForm(),
  };
}
