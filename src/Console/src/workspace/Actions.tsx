import { useMutation } from '@tanstack/react-query'
import { Link, useNavigate } from '@tanstack/react-router'
import { isExcerpt } from '../api/brief'
import { live, useRunbook } from '../api/queries'
import { useCommands } from '../api/commands'
import type { Session, Why } from '../api/shapes'
import { useMe } from '../api/session'
import { confirm } from '../shell/confirm'
import { useOffered } from '../shell/doing'
import { toast } from '../shell/toasts'
import { OpenHolder } from './Holder'
import { findRerunHosts, hostOverviewOf, totalOf, type StepTarget } from './hosts'
import { fetchRemainingHosts } from './remainingHosts'
import { actionsOf } from './runActions'
import { TakeOverButton } from './TakeOver'
import { UndoButton } from './UndoButton'
import { deferUntilClick } from '../design/deferred'
import { findEditableRequest } from './editableCommand'
import { EditAgainButton } from './EditAgainButton'

const Menu = deferUntilClick(async () => (await import('../design/Menu')).Menu)

/** What an operator most likely does next to the run in its present state; the rest is in a menu. */
export function Actions({ session, wait }: { session: Session; wait: Why | undefined }) {
  const me = useMe()
  const { next, rest } = actionsOf(session, useCommands())
  useOffered(me.can('operator') ? [...(next ? [next] : []), ...rest] : [])
  const lock = wait?.locks[0]
  const holder = lock && <OpenHolder lock={lock} look="primary" />
  if (!me.can('operator')) return holder
  const editable = findEditableRequest(session)
  if (editable) {
    const items = [...(next ? [next] : []), ...rest].map(({ word, ask }) => ({ word, danger: ask.danger, run: () => confirm(ask) }))
    return (
      <>
        <EditAgainButton run={session} request={editable} />
        {items.length > 0 && <Menu label="More actions" items={items} />}
      </>
    )
  }
  // A command has no runbook to start again.
  if (!live(session) && session.runbook_id === 'command') return <UndoButton run={session} />
  if (!live(session))
    return session.runbook_id === 'undo' || session.approvals.some((approval) => approval.grant_scope?.runs) ? null : (
      <>
        <UndoButton run={session} />
        <Link to="/executions/new" search={{ again: session.session_id, runbook: session.runbook_id }} className={session.state === 'failed' ? 'button small primary' : 'button small'}>
          Run again
        </Link>
        <AgainOnSome session={session} />
      </>
    )
  // Where another run has to go on first, or people decide, nothing of this one is the next thing to do.
  const isElsewhere = !!lock || session.state === 'waiting_for_approval'
  const others = next && isElsewhere ? [next, ...rest] : rest
  return (
    <>
      {holder}
      <TakeOverButton run={session} />
      {session.state === 'paused' && !session.directives?.some((d) => d.directive === 'rollback') && <UndoButton run={session} />}
      {next && !isElsewhere && (
        <button type="button" className={`button small ${session.state === 'paused' && !session.directives?.some((d) => d.conflict_id) ? 'primary' : ''}`} onClick={() => confirm(next.ask)}>
          {next.word}
        </button>
      )}
      {others.length > 0 && <Menu label="More actions" items={others.map(({ word, ask }) => ({ word, danger: ask.danger, run: () => confirm(ask) }))} />}
    </>
  )
}

/** After a rollout that did not do all: the same run on those hosts alone, where the runbook takes hosts. */
function AgainOnSome({ session }: { session: Session }) {
  const { counts } = hostOverviewOf(session)
  const isPartial = isExcerpt(session) ? totalOf(counts) > 1 && (session.state !== 'completed' || counts.succeeded < totalOf(counts)) : findRerunHosts(session, []).remaining.length > 0
  const runbook = useRunbook(isPartial ? session.runbook_id : undefined).data?.runbook
  if (!isPartial || runbook?.inputs?.filter((i) => i.type === 'hosts').length !== 1) return null
  const sections = Object.values(runbook).filter(Array.isArray).flat() as StepTarget[]
  if (isExcerpt(session)) return <RerunLargeRun run={session} sections={sections} />
  const { all, failed, remaining } = findRerunHosts(session, sections)
  if (all.length < 2 || remaining.length === 0) return null
  return (
    <Link to="/executions/new" search={{ again: session.session_id, runbook: session.runbook_id, hosts: remaining.join(', ') }} className="button small">
      {failed.length === remaining.length ? 'Rerun on failed hosts' : 'Rerun on remaining hosts'}
    </Link>
  )
}

/** The brief form does not list all remaining hosts, so they are fetched when the user clicks. */
function RerunLargeRun({ run, sections }: { run: Session; sections: readonly StepTarget[] }) {
  const navigate = useNavigate()
  const rerun = useMutation({
    mutationFn: async () => {
      const remaining = await fetchRemainingHosts(run, sections)
      if (remaining.length === 0) throw new Error('The run completed on all of its hosts.')
      await navigate({ to: '/executions/new', search: { again: run.session_id, runbook: run.runbook_id, hosts: remaining.join(', ') } })
    },
    onError: (error) => toast('wait', 'info', error.message),
  })
  return (
    <button type="button" className="button small" disabled={rerun.isPending} onClick={() => rerun.mutate()}>
      Rerun on remaining hosts
    </button>
  )
}
