/** @jsxImportSource preact */
/**
 * Shows the stream applications ("programs" in the API) that brokers run, with their state and output. The user can
 * pause, resume and remove an application.
 */

import type { OutputOf } from "../../../../admin/operation.ts";
import type { listPrograms, programLogs } from "../../../../admin/programs.ts";
import { visible, visibleLines } from "../../../../core/text/visible.ts";
import { path } from "../api.ts";
import { timestamp, UNKNOWN } from "../format.ts";
import { Chip, Empty, Loaded, PageHead, Panel, type Tone } from "../parts/basics.tsx";
import { ConfirmButton, DeleteDialog, DialogButton } from "../parts/dialog.tsx";
import { ColumnTable } from "../parts/table.tsx";
import { useResponse } from "../state/response.ts";
import { hrefOf } from "../state/route.ts";
import { runsPrograms } from "../state/view.ts";

const REFRESH_MS = 3_000;

type Listing = OutputOf<typeof listPrograms>;
type Program = Listing["programs"][number];

const tones: Readonly<Record<string, Tone>> = { running: "good", failing: "bad", paused: "plain" };
const stateOf = ({ state }: { state: string }) => <Chip tone={tones[state] ?? "warn"}>{state}</Chip>;
const linkTo = ({ name }: { name: string }) => <a href={hrefOf(["programs", name])}>{name}</a>;

const usePrograms = () =>
  useResponse<Listing>(runsPrograms.value ? "/programs" : null, { everyMs: REFRESH_MS });

function Instances({ programs }: { programs: readonly Program[] }) {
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

/** Shows the instances of all programs, or of the program `only`. Shows nothing to a user who may not see programs. */
export function Programs({ only }: { only?: string }) {
  const programs = usePrograms().response?.programs ?? [];
  return <Instances programs={programs.filter(({ name }) => (only ?? name) === name)} />;
}

export function ProgramList() {
  const listing = usePrograms();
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
      <PageHead title="Programs" lead="The stream applications that the brokers run." />
      {!runsPrograms.value ? <Panel>{none}</Panel> : (
        <Loaded of={listing}>
          {({ programs }) => (
            <Panel flush>
              {programs.length === 0 ? none : (
                <ColumnTable
                  label="Programs"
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

export function ProgramPage({ name }: { name: string }) {
  const listing = usePrograms();
  const logs = useResponse<OutputOf<typeof programLogs>>(`${path("programs", name, "logs")}?last=500`, {
    everyMs: REFRESH_MS,
  });
  const program = listing.response?.programs.find((one) => one.name === name);
  const [label, action] = program?.state === "paused" ? ["Resume", "resume"] : ["Pause", "pause"];
  const change = { method: "POST", address: path("programs", name, action), body: {} } as const;
  const lead = program && (
    <span class="row">
      {stateOf(program)} <a href={hrefOf(["groups", name])}>Lag, stores and topology</a>
    </span>
  );
  return (
    <>
      <PageHead title={name} crumb={{ label: "Programs", href: "#/programs" }} lead={lead}>
        {program && (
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
        {program && <Instances programs={[program]} />}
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
