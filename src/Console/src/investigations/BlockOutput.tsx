import { Link } from '@tanstack/react-router'
import type { Session } from '../api/shapes'
import { Command } from '../design/Command'
import { Mark } from '../design/Mark'
import { outcomeLook } from '../design/outcomes'
import { lookOf, sessionLooks } from '../design/states'
import { formatCause } from '../workspace/failure'
import { TakeOverButton } from '../workspace/TakeOver'
import { UndoButton } from '../workspace/UndoButton'
import { UserText } from '../workspace/UserText'
import { CancelButton } from './CancelButton'
import { RunOutput } from './RunOutput'
import { useRun } from './useNotebook'
import { StepRows } from '../databases/StepRows'

/** A step's flag says nothing about the steps before it. */
function describeChanges({ recap, steps }: Session): string | undefined {
  const started = steps.filter((step) => step.started_at && !step.serves_step)
  if (started.length > 0 && started.every((step) => step.is_unchanged)) return 'Nothing was changed'
  return recap?.outcome === 'applied' ? undefined : recap?.result?.replace(/\.$/, '')
}

/** The state and output of a block's latest run. */
export function BlockOutput({ id, canCancel, showsCommand }: { id: number; canCancel: boolean; showsCommand?: boolean }) {
  const run = useRun(id)
  if (!run) return null
  const step = run.steps.findLast((candidate) => candidate.started_at) ?? run.steps[0]
  const detail = run.state === 'completed' ? step?.exit_code && `Exit code ${step.exit_code}` : formatCause(run)
  return (
    <div className="block-output stack tight">
      <div className="row wrap small">
        <Mark look={outcomeLook(run) ?? lookOf(sessionLooks, run.state)} />
        {showsCommand && <Command command={run.title ?? ''} inline />}
        <span className="grow muted">
          <UserText>{[detail, describeChanges(run), `Started by ${run.requested_by}`].filter(Boolean).join(' · ')}</UserText>
        </span>
        {canCancel && <TakeOverButton run={run} />}
        {canCancel && <CancelButton run={run} />}
        {canCancel && run.recap?.outcome === 'partly_applied' && <UndoButton run={run} />}
        <Link to="/executions/$id" params={{ id: String(id) }}>
          {run.state === 'waiting_for_approval' ? `Review run ${id}` : `Open run ${id}`}
        </Link>
      </div>
      <RunOutput run={run} />
      <StepRows run={run} />
    </div>
  )
}
