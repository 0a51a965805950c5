/**
 * The interface that each section of a cluster file, such as `topics`, implements. A section can be parsed, compared
 * with the cluster, and exported. This file also has the helpers that sections share, for `--prune`, `--scope` and
 * concurrent requests.
 */

import type { ConfigChange } from "../../../client/admin/configs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import type { Field } from "./field.ts";
import type { SchemaStore } from "./schema_store.ts";
import type { Sources, Variables } from "./secrets.ts";
import { type Step } from "../plan.ts";

/** The cluster that a file is applied to, or exported from. */
export interface Target {
  readonly cluster: Cluster;
  /** Opens the cluster's schema registry. Called only to plan or export the section `schemas`. */
  schemas(): Promise<SchemaStore>;
  /** Shows a message to the user, for example that an item was skipped in the comparison or the export. */
  note(text: string): void;
}

/** Something that the cluster has, and that its section of the file does not. */
export interface Extra {
  readonly kind: "topic" | "config" | "subject" | "quota" | "acl" | "user" | "mirror";
  readonly name: string;
  /** For an ACL: the file gives this user other permissions on the same resource, so it was probably revoked. */
  readonly isRevoked?: boolean;
}

/** A mirror whose source cannot be used now. */
export interface PostponedMirror {
  readonly mirror: string;
  readonly error: Error;
  plan(): Promise<readonly Step[]>;
}

export interface PlanOptions extends Target {
  /** Whether to delete resources that exist in the cluster but are missing from their section of the file. */
  readonly prune: boolean;
  /** Whether `prune` may delete the resource with this name. Null means all, also those without a name. */
  readonly scope: ((name: string) => boolean) | null;
  /** Whether to allow changes that destroy data in internal topics, such as `__consumer_offsets`. */
  readonly force: boolean;
  /** Set at a node's start, which must neither fail nor drop replicas because a topic has grown with its cluster. */
  readonly keepsReplicas?: boolean;
  /** The changes of the defaults of all brokers that the sections before have planned. */
  readonly defaults?: readonly ConfigChange[];
  /** Called without `prune`, for each item that exists in the cluster but not in the file. */
  beyond?(extra: Extra): void;
  /** Takes a mirror whose source cannot be used, which would otherwise fail the whole plan. */
  postpone?(mirror: PostponedMirror): void;
  /** Checks whether `password` is the current password of an existing user. Returns null if that cannot be checked. */
  hasPassword(user: string, password: string, mechanism: string): Promise<boolean | null>;
}

/** Compares a section with the cluster and validates the changes, without making them. */
export type Planner = (options: PlanOptions) => Promise<Step[]>;

export interface Section {
  /** Validates the section and returns its planner. Throws `UsageError` if the section is invalid. */
  read(section: Field, sources: Sources): Planner;
  /** Reads the cluster's current state and returns it as the content of this section. */
  export(target: Target, variables: Variables): Promise<ReadonlyMap<string, unknown> | readonly unknown[]>;
}

/** Whether a resource that the file does not list is deleted. `name` is null for one of the whole cluster. */
export function isPruned({ prune, scope }: PlanOptions, name: string | null): boolean {
  return prune && (scope === null || (name !== null && scope(name)));
}

/** Reports things that stay because the plan does not prune. */
export function tellBeyond(
  { prune, beyond }: PlanOptions,
  kind: Extra["kind"],
  names: readonly string[],
): void {
  for (const name of prune ? [] : names) beyond?.({ kind, name });
}

/**
 * Warns that a file creates `what` for names outside its scope. The team that has these names in its scope would delete
 * it with each of its runs.
 */
export function warnOutsideScope(
  { scope, note }: PlanOptions,
  what: string,
  names: readonly (string | null)[],
): void {
  const outside = names.find((name) => name !== null && scope?.(name) === false);
  if (outside === undefined) return;
  note(
    `warning: ${what} belongs to "${outside}", which is outside --scope; another team's --prune may delete it`,
  );
}
