import { useQuery } from '@tanstack/react-query'
import type { ReactNode } from 'react'
import { isExcerpt } from '../api/brief'
import { get } from '../api/request'
import type { Approval, Session } from '../api/shapes'
import { ApprovalCommands } from '../approvals/ApprovalCommands'
import { ApprovalEffect, listPreviews } from '../approvals/ApprovalEffect'
import { Notes, Voter } from '../approvals/Votes'
import { Icon } from '../design/Icon'
import { Mark, WrongNote } from '../design/Mark'
import { Ago } from '../design/Time'
import { RunTargets } from '../targets/RunTargets'
import { Asker } from './Asker'
import { undoLook } from './undoStatus'
import { UserText } from './UserText'
import { Objections } from '../approvals/Objections'

/** A finished change: who asked, who approved, where it ran, whether it can still be undone, and the approved diff. */
export function RunRecord({ run }: { run: Session }): ReactNode {
  const undo = undoLook(run)
  const approvals = run.approvals.filter((approval) => approval.state === 'approved' && approval.votes.length > 0)
  if (approvals.length === 0 && !(undo && run.targets)) return null
  // A file edit has no preview, because its command is the diff.
  const canHaveDiff = (run.runbook_id === 'command' && !!undo) || isExcerpt(run) || run.steps.some((step) => step.is_preview)
  return (
    <section className="review run-record" aria-label="Summary">
      <div className="stack tight">
        <h2 className="review-sentence">
          <strong><Asker session={run} /></strong> requested this
          {run.targets && <> on <strong><RunTargets run={run} isLinked /></strong></>}
          {run.origin?.reason ? <>: “<UserText>{run.origin.reason}</UserText>”</> : '.'}
        </h2>
        <Objections recap={run.recap} run={run.session_id} />
        <Approvers approvals={approvals} />
        {undo && <p className="review-verdict"><Mark look={undo} /> <span className="muted">{undo.detail}</span></p>}
        {run.recap?.outcome === 'partly_undone' && <p>{run.recap.result}</p>}
      </div>
      {canHaveDiff && approvals.length > 0 && <ApprovedChanges run={run} />}
    </section>
  )
}

/** A person who approved several steps in the same way is listed once. */
function Approvers({ approvals }: { approvals: readonly Approval[] }) {
  const votes = approvals.flatMap(({ quorum, votes }) => votes.map((vote) => ({ quorum, vote })))
  const distinct = new Map(votes.map((entry) => [JSON.stringify({ ...entry.vote, at: undefined }), entry]))
  return [...distinct].map(([key, { quorum, vote }]) => (
    <div key={key} className="review-hosts">
      <Icon name="approvals" size={15} />
      <p><strong><Voter quorum={quorum} vote={vote} /></strong> approved it <Ago at={vote.at} /><Notes vote={vote} /></p>
    </div>
  ))
}

/** Starts closed after a failure, whose output matters more. */
function ApprovedChanges({ run }: { run: Session }) {
  const query = { state: 'decided', session_id: run.session_id, limit: 200, all_hosts: false } as const
  const { data, error } = useQuery({
    queryKey: ['approvals', 'of-run', run.session_id],
    queryFn: ({ signal }) => get('/api/v1/approvals', { params: { query }, signal }),
  })
  if (error) return <WrongNote>{`Could not load the approved changes: ${error.message}`}</WrongNote>
  const items = data?.items.filter((item) => item.state === 'approved').toReversed() ?? []
  if (!items.some((item) => item.runbook_id === 'command' || listPreviews(item).length > 0)) return null
  return (
    <details className="review-details" open={run.state === 'completed'}>
      <summary>What was approved</summary>
      {items.map((item) => (
        <div key={item.approval_id} className="review-columns">
          <ApprovalEffect item={item} />
          <ApprovalCommands item={item} showsUndo={false} />
        </div>
      ))}
    </details>
  )
}
