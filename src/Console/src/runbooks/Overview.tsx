import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { previewOf } from '../api/queries'
import { useMe } from '../api/session'
import type { PreviewStep, RunbookText } from '../api/shapes'
import { quorumText } from '../approvals/quorum'
import { Acts } from '../design/Acts'
import { Command, Visible } from '../design/Command'
import { Icon } from '../design/Icon'
import { Chip, Environment, Note } from '../design/Mark'
import { Origin } from '../sources/Origin'
import { UserText } from '../workspace/UserText'
import { toRequestFields } from '../executions/profiles'
import { approvalOf, findPlannedStep, needsValues, type NumberedStep, partsOf, phasesOf, listEnvironments, type RunbookParts, undoOf } from './steps'
import { Uses } from './Uses'
import { withArguments } from './uses'

/** What the runbook does, step by step: what runs where, how much it can break, who must agree and how it is taken back. */
export function Overview({ id, text }: { id: string; text: RunbookText }) {
  const runbook = withArguments(partsOf(text))
  const profiles = listEnvironments(runbook)
  const [profile, setProfile] = useState(profiles[0] ?? 'dev')
  const plan = usePlan(id, text.digest, profile, runbook, !text.retired)
  return (
    <div className="overview">
      <div className="stack">
        {plan.data?.problems.map((p) => (
          <Note key={p.code + p.detail} tone="wait" icon="waiting">
            {p.detail}
          </Note>
        ))}
        {phasesOf(runbook).map((phase) => (
          <section key={phase.title} className="panel" aria-label={phase.title}>
            <header>
              <h2 className="grow">{phase.title}</h2>
            </header>
            <ol>
              {phase.steps.map((step) => (
                <OverviewStep key={step.number} step={step} planned={findPlannedStep(plan.data, step.number)} />
              ))}
            </ol>
          </section>
        ))}
      </div>
      <aside className="panel">
        <div className="inside stack">
          {runbook.description && (
            <p className="description" dir="auto">
              <Visible>{runbook.description}</Visible>
            </p>
          )}
          <label className="field">
            <span className="label">Show approvals and hosts for</span>
            <select className="input" value={profile} onChange={(e) => setProfile(e.target.value)}>
              {profiles.map((p) => (
                <option key={p}>{p}</option>
              ))}
            </select>
          </label>
          <About id={id} runbook={runbook} text={text} />
        </div>
      </aside>
    </div>
  )
}

/** The plan of a run without inputs, where one can be made: policy's own answer to who must agree. */
function usePlan(id: string, digest: string, profile: string, runbook: RunbookParts, isWanted: boolean) {
  const me = useMe()
  return useQuery({
    queryKey: ['plan', id, digest, profile],
    queryFn: ({ signal }) => previewOf({ ticket_id: `PLAN-${id}`, runbook_id: id, ...toRequestFields(profile) }, signal),
    enabled: isWanted && (me.can('operator') || me.can('admin')) && !needsValues(runbook),
    retry: false,
    staleTime: 60_000,
  })
}

function About({ id, runbook, text: { uses, origin } }: { id: string; runbook: RunbookParts; text: RunbookText }) {
  return (
    <dl className="facts">
      <dt>ID</dt>
      <dd className="mono">{id}</dd>
      <dt>Owner</dt>
      <dd>{runbook.owner ?? 'none'}</dd>
      {origin && (
        <>
          <dt>Repository</dt>
          <dd>
            <Origin of={origin} />
          </dd>
        </>
      )}
      <dt>Environments</dt>
      <dd className="row wrap">
        {(runbook.environments?.length ? runbook.environments : ['dev', 'staging', 'prod']).map((e) => (
          <Environment key={e} name={e} />
        ))}
      </dd>
      <dt>Inputs</dt>
      <dd>
        {(runbook.inputs ?? []).length === 0 && 'none'}
        <ul>
          {runbook.inputs?.map((i) => (
            <li key={i.name}>
              <span className="mono">{i.name}</span> {i.required && i.default === undefined ? <span className="tone-wait small">required</span> : null}
              {i.description && (
                <div className="small muted">
                  <UserText>{i.description}</UserText>
                </div>
              )}
            </li>
          ))}
        </ul>
      </dd>
      {runbook.outputs && (
        <>
          <dt>Outputs</dt>
          <dd className="mono">{Object.keys(runbook.outputs).join(', ')}</dd>
        </>
      )}
      {uses && uses.length > 0 && (
        <>
          <dt>Uses</dt>
          <dd>
            <Uses uses={uses} />
          </dd>
        </>
      )}
    </dl>
  )
}

function OverviewStep({ step, planned }: { step: NumberedStep; planned: PreviewStep | undefined }) {
  return (
    <li className="overview-step">
      <span className="number">{step.number}</span>
      <div className="stack tight">
        <div className="row wrap">
          <strong className="grow" dir="auto">
            <UserText>{planned?.name ?? step.name}</UserText>
          </strong>
          {step.blast_radius !== 'low' && <Chip tone={step.blast_radius === 'high' ? 'bad' : 'wait'}>{step.blast_radius} blast radius</Chip>}
          {planned?.verdict === 'deny' && (
            <Chip tone="bad" icon="failed" title={planned.reason}>
              Denied by policy
            </Chip>
          )}
        </div>
        {step.for_each && (
          <p className="small muted">
            For each item of <span className="mono"><UserText>{[step.for_each].flat().join(', ')}</UserText></span>
          </p>
        )}
        <Acts command={planned?.command ?? step.command} place={planned ?? step} when={step.when} ask={step.ask} />
        {!step.ask && <Approval step={step} planned={planned} />}
        {step.rollback ? (
          <p className="small row muted">
            <Icon name="rollback" size={14} /> <span className="unseen">Rollback: </span>
            <Command command={planned?.rollback?.command ?? undoOf(step.rollback)} inline />
          </p>
        ) : (
          step.irreversible && (
            <p className="small row tone-bad">
              <Icon name="noReturn" size={14} /> Cannot be rolled back
            </p>
          )
        )}
      </div>
    </li>
  )
}

/** Who must agree: by the plan where there is one, else by what the runbook itself asks for. */
function Approval({ step, planned }: { step: NumberedStep; planned: PreviewStep | undefined }) {
  const asked = planned ? (planned.gate && !planned.gate.automatic ? quorumText(planned.gate.quorum) : null) : approvalOf(step)
  if (asked)
    return (
      <p className="small row tone-wait">
        <Icon name="approvals" size={14} />
        <span>Requires approval: {asked}</span>
      </p>
    )
  return (
    <p className="small row muted">
      <Icon name="approved" size={14} /> {planned ? 'Runs without approval' : 'Approval depends on the environment’s policy'}
    </p>
  )
}
