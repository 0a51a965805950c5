/** @jsxImportSource preact */
/** The Access screen: manages users, ACLs and quotas, and checks permissions. */

import { useSignal } from "@preact/signals";
import type { AclRule, listAcls } from "../../../../admin/access/acls.ts";
import type { explainAccess } from "../../../../admin/access/explain.ts";
import { quotaRows } from "../../../../admin/access/quota_rows.ts";
import type { listQuotas } from "../../../../admin/access/quotas.ts";
import type { listUsers } from "../../../../admin/access/users.ts";
import type { OutputOf } from "../../../../admin/operation.ts";
import { parseSize } from "../../../../../common/config/units.ts";
import { visible } from "../../../../../common/core/text/visible.ts";
import { path, write } from "../api.ts";
import { Chip, Empty, Loaded, Note, PageHead, Panel, Tabs } from "../parts/basics.tsx";
import { ChangeDialog, ConfirmButton, DialogButton, FormDialog } from "../parts/dialog.tsx";
import { Check, Choice, TextField } from "../parts/fields.tsx";
import { type Column, ColumnTable } from "../parts/table.tsx";
import { useResponse } from "../state/response.ts";
import { hrefOf, noteInAddress, route, useAddress } from "../state/route.ts";

const RESOURCE_HINT = "topic:orders, group:billing-*, transaction:pay-1 or cluster";
const QUOTAS = [
  "producer_byte_rate",
  "consumer_byte_rate",
  "request_percentage",
  "controller_mutation_rate",
  "connection_creation_rate",
];

interface DialogProps {
  readonly onDone: () => void;
  readonly onClose: () => void;
}

/** Returns `fields` without the entries that are null or empty. */
const filled = (fields: Readonly<Record<string, string | null>>) =>
  Object.fromEntries(Object.entries(fields).filter(([, text]) => text)) as Record<string, string>;

/** A table of the rows that contain `find` in any field. */
function Listing<T>(
  { label, rows, columns, find = "" }: {
    label: string;
    rows: readonly T[];
    columns: readonly Column<NoInfer<T>>[];
    find?: string;
  },
) {
  const shown = rows.filter((row) =>
    Object.values(row as object).some((field) => String(field).toLowerCase().includes(find.toLowerCase()))
  );
  return (
    <Panel flush>
      {shown.length === 0
        ? (
          <Empty
            title={`No ${rows.length > 0 ? "matching " : ""}${label.toLowerCase().replace("acls", "ACLs")}`}
          />
        )
        : (
          <ColumnTable
            label={label}
            rows={shown}
            keyOf={(row) => JSON.stringify(row)}
            columns={columns}
          />
        )}
    </Panel>
  );
}

const verdict = (isAllowed: boolean) => (
  <Chip tone={isAllowed ? "good" : "bad"}>{isAllowed ? "allow" : "deny"}</Chip>
);
const userLink = (user: string) => <a href={hrefOf(["access", "check"], { user })}>{visible(user)}</a>;

/** The dialog that creates a user, or changes the password of `user` if one is given. */
function PasswordDialog({ user, onDone, onClose }: DialogProps & { user?: string }) {
  const name = useSignal(user ?? "");
  const password = useSignal("");
  const save = () =>
    write(user === undefined ? "POST" : "PATCH", path("users", name.value), { password: password.value })
      .then(onDone);
  return (
    <FormDialog
      title={user === undefined ? "Create a user" : "Change the password"}
      action="Save"
      ready={name.value !== "" && password.value !== ""}
      onSubmit={save}
      onClose={onClose}
    >
      <TextField label="Name" value={name} disabled={user !== undefined} />
      <TextField label="Password" type="password" value={password} />
    </FormDialog>
  );
}

function Users({ find }: { find: string }) {
  const users = useResponse<OutputOf<typeof listUsers>>("/users");
  const actions = ({ name }: { name: string }) => (
    <div class="actions">
      <DialogButton label="Password" name={`Password of ${name}`} look="compact">
        {(close) => <PasswordDialog user={name} onDone={users.askAgain} onClose={close} />}
      </DialogButton>
      <ConfirmButton
        label="Delete"
        name={`Delete ${name}`}
        change={{ method: "DELETE", address: path("users", name) }}
        onDone={users.askAgain}
      >
        The user can no longer authenticate. Their ACLs and quotas stay.
      </ConfirmButton>
    </div>
  );
  return (
    <Loaded of={users}>
      {(response) => (
        <>
          <div>
            <DialogButton label="Create a user" look="main-action">
              {(close) => <PasswordDialog onDone={users.askAgain} onClose={close} />}
            </DialogButton>
          </div>
          <Listing
            label="Users"
            rows={response.users.map(({ name, mechanisms }) => ({
              name,
              mechanisms: mechanisms.map((one) => one.name).join(", "),
            }))}
            find={find}
            columns={[
              { head: "User", class: "wrap", cell: ({ name }) => userLink(name) },
              { head: "Mechanisms", class: "wrap", cell: ({ mechanisms }) => mechanisms },
              { head: "Actions", isHeadHidden: true, cell: actions },
            ]}
          />
        </>
      )}
    </Loaded>
  );
}

function AclDialog({ onDone, onClose }: DialogProps) {
  const user = useSignal("");
  const operations = useSignal("read");
  const resource = useSignal("");
  const host = useSignal("");
  const deny = useSignal(false);
  const body = {
    ...filled({ user: user.value, host: host.value }),
    operations: operations.value.split(","),
    resources: [resource.value],
    deny: deny.value,
  };
  return (
    <ChangeDialog
      title="Add an ACL"
      action="Add"
      change={user.value !== "" && resource.value !== "" ? { method: "POST", address: "/acls", body } : null}
      onDone={onDone}
      onClose={onClose}
    >
      <TextField label="User" value={user} hint="* is everybody" />
      <TextField
        label="Operations"
        value={operations}
        hint="read, write, describe, create, delete, alter, describe-configs, alter-configs or all"
      />
      <TextField label="Resource" value={resource} hint={RESOURCE_HINT} />
      <TextField label="Host" value={host} hint="An address or a range; the default is all hosts" />
      <Check label="Deny, even if other ACLs allow it" value={deny} />
    </ChangeDialog>
  );
}

function Acls({ find }: { find: string }) {
  const acls = useResponse<OutputOf<typeof listAcls>>("/acls");
  const removeButton = ({ principal: user, permission, operation, resource, host }: AclRule) => {
    const query = new URLSearchParams({ user, permission, operations: operation, resources: resource, host });
    return (
      <ConfirmButton
        label="Remove"
        name={`Remove ${permission} ${user} ${operation} ${resource}`}
        change={{ method: "DELETE", address: `/acls?${query}&exact=true` }}
        onDone={acls.askAgain}
      >
        This applies at once, also to open connections.
      </ConfirmButton>
    );
  };
  return (
    <Loaded of={acls}>
      {(response) => (
        <>
          <div>
            <DialogButton label="Add an ACL" look="main-action">
              {(close) => <AclDialog onDone={acls.askAgain} onClose={close} />}
            </DialogButton>
          </div>
          <Listing
            label="ACLs"
            rows={response.acls}
            find={find}
            columns={[
              { head: "User", class: "wrap", cell: ({ user }) => userLink(user) },
              { head: "Permission", cell: ({ permission }) => verdict(permission === "allow") },
              { head: "Operation", cell: ({ operation }) => operation },
              {
                head: "Resource",
                class: "wrap",
                cell: ({ resource }) => (
                  <a href={hrefOf(["access", "check"], { resource })}>{visible(resource)}</a>
                ),
              },
              { head: "Host", cell: ({ host }) => host },
              { head: "Actions", isHeadHidden: true, cell: removeButton },
            ]}
          />
        </>
      )}
    </Loaded>
  );
}

function QuotaDialog({ onDone, onClose }: DialogProps) {
  const user = useSignal("");
  const clientId = useSignal("");
  const ip = useSignal("");
  const name = useSignal(QUOTAS[0]!);
  const limit = useSignal("");
  const isSize = name.value.endsWith("byte_rate");
  const amount = (isSize ? parseSize(limit.value) : null) ?? Number(limit.value);
  const isValid = Number.isFinite(amount) && amount > 0;
  const body = {
    ...filled({ user: user.value, clientId: clientId.value, ip: ip.value }),
    limits: { [name.value]: amount },
  };
  return (
    <ChangeDialog
      title="Set a quota"
      action="Set"
      change={isValid ? { method: "PATCH", address: "/quotas", body } : null}
      onDone={onDone}
      onClose={onClose}
    >
      <TextField label="User" value={user} hint="* sets the default for users without their own quota" />
      <TextField label="Client id" value={clientId} />
      <TextField label="Address" value={ip} />
      <Choice label="Quota" value={name} options={QUOTAS.map((one) => [one, one])} />
      <TextField
        label="Limit"
        value={limit}
        hint={`${
          isSize ? "Bytes per second, such as 10MiB. " : ""
        }Limits apply per broker; rates are per second`}
      />
      {limit.value !== "" && !isValid && (
        <Note tone="bad">The limit must be a {isSize ? "size" : "number"} above 0.</Note>
      )}
    </ChangeDialog>
  );
}

function Quotas({ find }: { find: string }) {
  const quotas = useResponse<OutputOf<typeof listQuotas>>("/quotas");
  return (
    <Loaded of={quotas}>
      {(response) => (
        <>
          <div>
            <DialogButton label="Set a quota" look="main-action">
              {(close) => <QuotaDialog onDone={quotas.askAgain} onClose={close} />}
            </DialogButton>
          </div>
          <Listing
            label="Quotas"
            rows={quotaRows(response)}
            find={find}
            columns={[
              { head: "User", class: "wrap", cell: ({ user }) => user ?? "" },
              { head: "Client id", class: "wrap", cell: ({ clientId }) => clientId ?? "" },
              { head: "Address", cell: ({ ip }) => ip ?? "" },
              { head: "Quota", cell: ({ name }) => name },
              { head: "Limit", class: "number", cell: ({ limit }) => limit.toLocaleString("en") },
              {
                head: "Highest use",
                class: "number",
                cell: ({ use }) => use?.toLocaleString("en") ?? "unknown",
              },
              { head: "Used by", class: "wrap", cell: ({ usedBy }) => visible(usedBy ?? "") },
              { head: "Throttled", class: "wrap", cell: ({ throttled }) => visible(throttled) },
              {
                head: "Actions",
                isHeadHidden: true,
                cell: ({ user, clientId, ip, name }) => {
                  const which = filled({ user, clientId, ip, names: name });
                  return (
                    <ConfirmButton
                      label="Remove"
                      name={`Remove ${Object.values(which).join(" ")}`}
                      change={{ method: "DELETE", address: `/quotas?${new URLSearchParams(which)}` }}
                      onDone={quotas.askAgain}
                    >
                      A default quota applies instead, if there is one.
                    </ConfirmButton>
                  );
                },
              },
            ]}
          />
        </>
      )}
    </Loaded>
  );
}

function Decisions() {
  const { query } = route.value;
  const asked = filled({ user: query.get("user"), resource: query.get("resource") });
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
            <Listing
              label="Decisions"
              rows={response.decisions}
              columns={[
                { head: "User", class: "wrap", cell: (one) => one.user },
                { head: "Operation", cell: (one) => one.operation },
                { head: "Result", cell: (one) => verdict(one.isAllowed) },
                { head: "Resource", class: "wrap", cell: (one) => one.resource },
                { head: "Host", cell: (one) => one.host },
                { head: "Deciding ACL", class: "wrap mono", cell: (one) => one.rule },
              ]}
            />
          )}
        </Loaded>
      )}
      <p class="quiet">
        Operations that are not listed are denied. The brokers' <code>super.users</code>{" "}
        may do everything, and <code>allow.everyone.if.no.acl.found</code>{" "}
        allows access to resources that have no ACL.
      </p>
    </>
  );
}

const tabs = [["", "Users", Users], ["acls", "ACLs", Acls], ["quotas", "Quotas", Quotas], [
  "check",
  "Check",
  Decisions,
]] as const;

export function Access({ tab = "" }: { tab?: string | undefined }) {
  const find = useAddress("find");
  const [current, , Body] = tabs.find(([id]) => id === tab) ?? tabs[0];
  return (
    <>
      <PageHead title="Access" lead="SCRAM users, ACLs and quotas." />
      <Tabs
        label="Access settings"
        items={tabs.map(([id, label]) => ({ label, href: `#/access/${id}`, on: id === current }))}
      />
      <div class="stack">
        {current !== "check" && (
          <TextField label="Find" type="search" value={find} placeholder="part of any field" />
        )}
        <Body find={find.value} />
      </div>
    </>
  );
}
