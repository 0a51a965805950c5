/** @jsxImportSource preact */
/**
 * Shows the stream applications ("programs" in the API) that brokers run, with their state and output. The user can
 * pause, resume and remove an application.
 */

import type { OutputOf } from "../../../../admin/operation.ts";
import type { listPrograms, programLogs } from "../../../../admin/applications.ts";
import { visible, visibleLines } from "../../../../../common/core/text/visible.ts";
import { path } from "../api.ts";
import { timestamp, UNKNOWN } from "../format.ts";
import { Chip, Empty, Loaded, PageHead, Panel, type Tone } from "../parts/basics.tsx";
import { ConfirmButton, DeleteDialog, DialogButton } from "../parts/dialog.tsx";
import { ColumnTable } from "../parts/table.tsx";
import { useResponse } from "../state/response.ts";
import { hrefOf } from "../state/route.ts";
import { runsApplications } from "../state/view.ts";

const REFRESH_MS = 3_000;

type Listing = OutputOf<typeof listPrograms>;
type Application = Listing["programs"][number];

const tones: Readonly<Record<string, Tone>> = { running: "good", failing: "bad", paused: "plain" };
const stateOf = ({ state }: { state: string }) => <Chip tone={tones[state] ?? "warn"}>{state}</Chip>;
const linkTo = ({ name }: { name: string }) => <a href={hrefOf(["programs", name])}>{name}</a>;

const useApplications = () =>
  useResponse<Listing>(runsApplications.value ? "/programs" : null, { everyMs: REFRESH_MS });

function Instances({ programs }: { programs: readonly Application[] }) {
  const rows = programs.flatMap(({ name, brokers }) => brokers.map((one) => ({ name, ...one })));
  if (rows.length === 0) return null;
  return (
    <Panel title="Deployed applications" flush>
      <ColumnTable
        label="Deployed applications"
        rows={rows}
        keyOf={({ name, id }) => `${name}/${id}`}
        columns={[
          { head: "Application", cell: ({ name }) => <a href={hrefOf(["groups", name])}>{name}</a> },
          { head: "Broker", class: "number", cell: ({ id }) => id },
          { head: "State", cell: stateOf },
          { head: "Tasks", cell: ({ tasks }) => tasks.join(", ") },
          { head: "Last error", class: "wrap", cell: ({ reason, lastError }) => reason ?? lastError ?? "" },
        ]}
      />
    </Panel>
  );
}

/**
 * Shows the instances of all applications, or of the application `only`. Shows nothing to a user who may not see
 * applications.
 */
export function Applications({ only }: { only?: string }) {
  const programs = useApplications().response?.programs ?? [];
  return <Instances programs={programs.filter(({ name }) => (only ?? name) === name)} />;
}

export function ApplicationList() {
  const listing = useApplications();
  const none = (
    <Empty title="No applications">
      <p class="quiet">
        Brokers with <code>stream.deploy.enable=true</code> run the applications that you deploy with{" "}
        <code>sluice stream deploy</code>.
      </p>
    </Empty>
  );
  return (
    <>
      <PageHead title="Stream applications" lead="The applications that are deployed to the brokers." />
      {!runsApplications.value ? <Panel>{none}</Panel> : (
        <Loaded of={listing}>
          {({ programs }) => (
            <Panel flush>
              {programs.length === 0 ? none : (
                <ColumnTable
                  label="Stream applications"
                  rows={programs}
                  keyOf={({ name }) => name}
                  columns={[
                    { head: "Application", cell: linkTo },
                    { head: "State", cell: stateOf },
                    { head: "Deployed by", cell: ({ deployedBy }) => deployedBy ?? UNKNOWN },
                    { head: "Deployed at", cell: ({ deployedAt }) => timestamp(Date.parse(deployedAt)) },
                    { head: "Reason", class: "wrap", cell: ({ reason }) => reason ?? "" },
                  ]}
                />
              )}
            </Panel>
          )}
        </Loaded>
      )}
    </>
  );
}

export function ApplicationPage({ name }: { name: string }) {
  const listing = useApplications();
  const logs = useResponse<OutputOf<typeof programLogs>>(`${path("programs", name, "logs")}?last=500`, {
    everyMs: REFRESH_MS,
  });
  const application = listing.response?.programs.find((one) => one.name === name);
  const [label, action] = application?.state === "paused" ? ["Resume", "resume"] : ["Pause", "pause"];
  const change = { method: "POST", address: path("programs", name, action), body: {} } as const;
  const lead = application && (
    <span class="row">
      {stateOf(application)} <a href={hrefOf(["groups", name])}>Lag, stores and topology</a>
    </span>
  );
  return (
    <>
      <PageHead title={name} crumb={{ label: "Stream applications", href: "#/programs" }} lead={lead}>
        {application && (
          <>
            <ConfirmButton
              label={label}
              name={`${label} ${name}`}
              look=""
              change={change}
              onDone={listing.askAgain}
            >
              A paused application keeps its offsets and state, and continues from there.
            </ConfirmButton>
            <DialogButton label="Remove" look="danger">
              {(close) => (
                <DeleteDialog
                  title="Remove this application"
                  name={name}
                  address={path("programs", name)}
                  list="programs"
                  onClose={close}
                >
                  The application stops on all brokers. Its group and its topics are kept.
                </DeleteDialog>
              )}
            </DialogButton>
          </>
        )}
      </PageHead>
      <div class="stack">
        {application && <Instances programs={[application]} />}
        <Panel title="Output" aside="the last 500 lines, newest first">
          <Loaded of={logs}>
            {({ lines }) => (
              <pre>
                {lines.toReversed().map((one) => `${timestamp(one.timestamp)} broker ${visible(one.broker)}: ${visibleLines(one.text)}`).join("\n") || "No output."}
              </pre>
            )}
          </Loaded>
        </Panel>
      </div>
    </>
  );
}
