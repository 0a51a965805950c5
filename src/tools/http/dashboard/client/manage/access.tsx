/** @jsxImportSource preact */
/** The Access screen: manages users, ACLs and quotas, and checks permissions. */

import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import type { AclRule, listAcls } from "../../../../admin/access/acls.ts";
import type { explainAccess } from "../../../../admin/access/explain.ts";
import { quotaRows } from "../../../../admin/access/quota_rows.ts";
import type { listQuotas } from "../../../../admin/access/quotas.ts";
import type { listUsers } from "../../../../admin/access/users.ts";
import type { OutputOf } from "../../../../admin/operation.ts";
import { visible } from "../../../../../common/core/text/visible.ts";
import { byteRate } from "../format.ts";
import { Chip, Loaded, PageHead, Panel, Tabs } from "../parts/basics.tsx";
import { TextField } from "../parts/fields.tsx";
import { OperationButton } from "../parts/operation.tsx";
import { List } from "../parts/table.tsx";
import { type ResponseState, useResponse } from "../state/response.ts";
import { hrefOf, noteInAddress, route } from "../state/route.ts";
import { nameText } from "../words.ts";

const verdict = (isAllowed: boolean) => (
  <Chip tone={isAllowed ? "good" : "bad"}>{isAllowed ? "allow" : "deny"}</Chip>
);
const userLink = (user: string) => <a href={hrefOf(["access", "check"], { user })}>{nameText(user)}</a>;

const removeButton = (
  label: string,
  what: string,
  operation: string,
  given: Readonly<Record<string, unknown>>,
) => (
  <OperationButton
    label={label}
    title={`${label} ${what}`}
    operation={operation}
    given={given}
    look="danger"
    isInRow
    danger
  />
);

/** A list of the things that `add` creates. */
function Managed<T>({ of, add, children }: {
  of: ResponseState<T>;
  add: Parameters<typeof OperationButton>[0];
  children(response: T): ComponentChildren;
}) {
  return (
    <Loaded of={of}>
      {(response) => (
        <>
          <div>
            <OperationButton {...add} look="main-action" />
          </div>
          <Panel flush>{children(response)}</Panel>
        </>
      )}
    </Loaded>
  );
}

function Users() {
  const users = useResponse<OutputOf<typeof listUsers>>("/users");
  const actions = ({ name: user }: { name: string }) => (
    <div class="actions">
      <OperationButton
        label="Password"
        title={`Password of ${user}`}
        action="Save"
        operation="setPassword"
        given={{ user }}
        isInRow
      />
      {removeButton("Delete", user, "deleteUser", { user })}
    </div>
  );
  return (
    <Managed of={users} add={{ label: "Create a user", action: "Save", operation: "createUser" }}>
      {(response) => (
        <List
          label="Users"
          rows={response.users}
          keyOf="name"
          empty="No users"
          isMain
          columns={[
            { head: "User", cell: ({ name }) => userLink(name) },
            {
              head: "Mechanisms",
              cell: ({ mechanisms }) => mechanisms.map(({ name }) => name).join(", "),
            },
            { head: "Actions", isHeadHidden: true, cell: actions },
          ]}
        />
      )}
    </Managed>
  );
}

function Acls() {
  const acls = useResponse<OutputOf<typeof listAcls>>("/acls");
  const add = { label: "Add an ACL", action: "Add", operation: "addAcls" };
  const remove = ({ principal: user, permission, operation, resource, host }: AclRule) =>
    removeButton("Remove", `${permission} ${user} ${operation} ${resource}`, "removeAcls", {
      user,
      permission,
      operations: operation,
      resources: resource,
      host,
      exact: true,
    });
  return (
    <Managed of={acls} add={{ ...add, initial: { operations: "read" }, main: ["deny", "host"] }}>
      {(response) => (
        <List
          label="ACLs"
          rows={response.acls}
          keyOf={(acl) => JSON.stringify(acl)}
          empty="No ACLs"
          isMain
          columns={[
            { head: "User", cell: ({ user }) => userLink(user) },
            { head: "Permission", cell: ({ permission }) => verdict(permission === "allow") },
            { head: "Operation", cell: "operation" },
            {
              head: "Resource",
              cell: ({ resource }) => (
                <a href={hrefOf(["access", "check"], { resource })}>{nameText(resource)}</a>
              ),
            },
            { head: "Host", cell: "host" },
            { head: "Actions", isHeadHidden: true, cell: remove },
          ]}
        />
      )}
    </Managed>
  );
}

type QuotaRow = ReturnType<typeof quotaRows>[number];

function amountColumn(head: string, value: (row: QuotaRow) => number | null | undefined) {
  const cell = (row: QuotaRow) => {
    const amount = value(row) ?? null;
    if (amount === null) return "unknown";
    if (row.name.endsWith("byte_rate")) {
      return <span title={`${amount} bytes per second`}>{byteRate(amount)}</span>;
    }
    return `${amount.toLocaleString("en")}${row.name.endsWith("percentage") ? " %" : "/s"}`;
  };
  return { head, class: "number", value, cell };
}

function Quotas() {
  const quotas = useResponse<OutputOf<typeof listQuotas>>("/quotas");
  const add = { label: "Set a quota", action: "Set", operation: "setQuota" };
  const entities = ["user", "clientId", "ip"];
  const remove = ({ user, clientId, ip, name }: QuotaRow) => {
    const given = {
      user: user ?? undefined,
      clientId: clientId ?? undefined,
      ip: ip ?? undefined,
      names: name,
    };
    return removeButton("Remove", Object.values(given).filter(Boolean).join(" "), "removeQuota", given);
  };
  return (
    <Managed of={quotas} add={{ ...add, main: entities, anyOf: entities }}>
      {(response) => (
        <List
          label="Quotas"
          rows={quotaRows(response)}
          keyOf={({ user, clientId, ip, name }) => JSON.stringify([user, clientId, ip, name])}
          empty="No quotas"
          isMain
          columns={[
            {
              head: "Applies to",
              class: "wrap",
              cell: ({ user, clientId, ip }) =>
                Object.entries({ user, "client id": clientId, address: ip })
                  .flatMap(([kind, name]) => name === null ? [] : `${kind} ${nameText(name)}`).join(", "),
            },
            { head: "Quota", cell: "name" },
            amountColumn("Limit", ({ limit }) => limit),
            amountColumn("Highest use", ({ use }) => use),
            { head: "Used by", class: "wrap", cell: ({ usedBy }) => visible(usedBy ?? "") },
            { head: "Throttled", class: "wrap", cell: "throttled" },
            { head: "Actions", isHeadHidden: true, cell: remove },
          ]}
        />
      )}
    </Managed>
  );
}

function Decisions() {
  const { query } = route.value;
  const asked = Object.fromEntries(
    [...query].filter(([name, text]) => text && /^(user|resource)$/.test(name)),
  );
  const user = useSignal(asked["user"] ?? "");
  const resource = useSignal(asked["resource"] ?? "");
  const isAsked = Object.keys(asked).length > 0;
  const decisions = useResponse<OutputOf<typeof explainAccess>>(
    isAsked ? `/acls/decisions?${new URLSearchParams(asked)}` : null,
  );
  const submit = (event: Event) => {
    event.preventDefault();
    noteInAddress({ user: user.value || null, resource: resource.value || null });
  };
  return (
    <>
      <form class="row end" role="search" onSubmit={submit}>
        <TextField label="User" value={user} placeholder="What may alice do?" class="grow" />
        <TextField label="Resource" value={resource} placeholder="Who may use topic:orders?" class="grow" />
        <button type="submit" class="button main-action">Check</button>
      </form>
      {isAsked && (
        <Loaded of={decisions}>
          {(response) => (
            <Panel flush>
              <p class="body">{response.unlisted}</p>
              <List
                label="Decisions"
                keyOf={(one) => JSON.stringify(one)}
                empty="No ACL applies"
                rows={response.decisions}
                columns={[
                  { head: "User", class: "wrap", cell: "user" },
                  { head: "Operation", cell: "operation" },
                  { head: "Result", cell: (one) => verdict(one.isAllowed) },
                  { head: "Resource", class: "wrap", cell: "resource" },
                  { head: "Host", cell: "host" },
                  { head: "Decided by", class: "wrap mono", cell: "rule" },
                ]}
              />
            </Panel>
          )}
        </Loaded>
      )}
    </>
  );
}

const tabs = [
  ["", "Users", Users],
  ["acls", "ACLs", Acls],
  ["quotas", "Quotas", Quotas],
  ["check", "Check", Decisions],
] as const;

export function Access({ tab = "" }: { tab?: string | undefined }) {
  const [current, , Body] = tabs.find(([id]) => id === tab) ?? tabs[0];
  return (
    <>
      <PageHead title="Access" lead="SCRAM users, ACLs and quotas." />
      <Tabs
        label="Access settings"
        items={tabs.map(([id, label]) => ({ label, href: `#/access/${id}`, on: id === current }))}
      />
      <div class="stack">
        <Body />
      </div>
    </>
  );
}
