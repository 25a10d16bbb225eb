import type { ReactNode } from 'react'
import type { Session } from '../api/shapes'
import type { EvidenceRun } from '../api/wire'
import { nobodyAsked, voteRight } from '../approvals/right'
import { Mark } from '../design/Mark'
import { outcomeLook } from '../design/outcomes'
import { lookOf, sessionLooks } from '../design/states'
import { Table, type Column } from '../design/Table'
import { isGeneratedTicket } from '../executions/profiles'
import { PersonName, useNames } from '../people/names'
import { RunTargets } from '../targets/RunTargets'
import { listBecomeUsers, listVoters } from '../workspace/runSummary'
import { UserText } from '../workspace/UserText'
import { stamp } from './entries'

const columns: Column<EvidenceRun>[] = [
  { name: 'Run', cell: ({ session }) => <DetailsLink id={session.session_id} /> },
  { name: 'Requested', look: 'report-time', cell: ({ session }) => stamp(session.created_at) },
  { name: 'By', look: 'report-by', cell: ({ session }) => <PersonName subject={session.requested_by} /> },
  { name: 'What and why', look: 'report-what', cell: ({ session }) => <Request run={session} /> },
  { name: 'Target', look: 'report-target', cell: ({ session }) => <><RunTargets run={session} /> <span className="small muted">{session.environment}</span></> },
  { name: 'Become', look: 'report-become', cell: ({ session }) => listBecomeUsers(session).join(', ') || undefined },
  { name: 'Approved by', look: 'report-approvers', cell: ({ session }) => <Approvers run={session} /> },
  { name: 'Outcome', cell: ({ session }) => <Mark look={outcomeLook(session) ?? lookOf(sessionLooks, session.state)} /> },
  { name: 'Record', look: 'report-record', cell: ({ chain }) => (chain.intact ? 'intact' : <strong className="tone-bad">broken</strong>) },
]

/** One row for each run of a report, as in `runs.csv`. */
export function ReportTable({ runs }: { runs: readonly EvidenceRun[] }): ReactNode {
  return <Table label="Runs" className="report-table" rows={runs} columns={columns} id={({ session }) => session.session_id} />
}

/** The demo keeps its route in the address's fragment, so this cannot be a link. */
function DetailsLink({ id }: { id: number }) {
  return (
    <button type="button" className="link" title={`Go to the details of run ${id}`} onClick={() => document.getElementById(`run-${id}`)?.focus()}>
      #{id}
    </button>
  )
}

function Request({ run }: { run: Session }) {
  const ticket = isGeneratedTicket(run.ticket_id) ? undefined : run.ticket_id
  return (
    <>
      <UserText>{run.title ?? run.runbook_id}</UserText>
      <div className="small muted">
        <UserText>{[ticket, run.origin?.reason].filter(Boolean).join(': ')}</UserText>
      </div>
    </>
  )
}

function Approvers({ run }: { run: Session }) {
  const nameOf = useNames()
  const bypass = nobodyAsked(run)
  if (bypass) return <span className="tone-bad">{bypass}</span>
  const names = [
    ...listVoters(run).filter(({ vote }) => vote.approved).map(({ quorum, vote }) => nameOf(vote.by) + voteRight(quorum, vote)),
    ...(run.grant?.votes ?? []).map((vote) => `${nameOf(vote.by)} (in advance)`),
  ]
  return names.length > 0 ? <UserText>{names.join(', ')}</UserText> : <span className="muted">nobody</span>
}
