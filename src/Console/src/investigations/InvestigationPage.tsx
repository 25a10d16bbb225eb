import { getRouteApi, Link, useNavigate } from '@tanstack/react-router'
import { useSessions } from '../api/queries'
import { getFile, getStream } from '../api/request'
import { useMe } from '../api/session'
import { Chip } from '../design/Mark'
import { Elapsed } from '../design/Time'
import { formatProfile, isGeneratedTicket } from '../executions/profiles'
import { draftKey, writeDraft } from '../runbooks/drafts'
import { confirm } from '../shell/confirm'
import { ThingPage } from '../shell/ThingPage'
import { People } from '../workspace/People'
import { UserText } from '../workspace/UserText'
import { CommandLine } from './CommandLine'
import { Done } from './Done'
import { Notebook } from './Notebook'
import { TicketActions } from './TicketActions'
import { useActing, useInvestigation } from './useInvestigation'
import './investigations.css'

const route = getRouteApi('/investigations/$id')

/** An investigation covers one environment, but its ticket can have runs in others. */
function OtherEnvironments({ ticket, profile }: { ticket: string; profile: string }) {
  const runs = useSessions({ ticket_id: ticket }).data ?? []
  const others = [...new Set(runs.map((run) => run.environment))].filter((name) => !profile.startsWith(name))
  if (others.length === 0) return null
  return <p className="muted">This ticket also has <Link to="/executions" search={{ ticket, show: 'all' }}>runs in {others.join(' and ')}</Link>.</p>
}

/** One investigation: its document as a notebook, its activity, and the command line. */
export function InvestigationPage() {
  const id = Number(route.useParams().id)
  const found = useInvestigation(id)
  const me = useMe()
  const navigate = useNavigate()
  const { close } = useActing(id)
  const params = { path: { id: String(id) } }
  const draft = async () => {
    const text = await (await getFile('/api/v1/investigations/{id}/draft', { params })).text()
    const runbook = /^ {2}id: (\S+)$/m.exec(text)?.[1] ?? 'rb-new'
    writeDraft(draftKey(me, runbook), { text, at: new Date().toISOString() })
    await navigate({ to: '/runbooks/$id', params: { id: runbook }, search: { edit: 'new' } })
  }
  return (
    <ThingPage
      name={found.data?.ticket_id ?? ''}
      found={found}
      isWide
      up={<Link to="/investigations">Investigations</Link>}
      marks={(i) => (
        <>
          {i.reason && <UserText>{i.reason}</UserText>}
          <Chip>{formatProfile(i.environment_profile)}</Chip>
          {i.closed_at ? <Chip tone="ok">closed</Chip> : <span className="muted small">open for <Elapsed from={i.opened_at} rough /></span>}
          <span className="muted small">
            <People names={i.people} />
          </span>
        </>
      )}
      actions={(i) => (
        <TicketActions
          ticket={i.ticket_id}
          getTimeline={() => getFile('/api/v1/investigations/{id}/timeline', { params })}
          getEvidence={(signal) => getStream('/api/v1/investigations/{id}/evidence', { params, signal })}
        >
          {me.can('admin') && (
            <button type="button" className="button" onClick={() => void draft()}>
              Draft a runbook
            </button>
          )}
          {!i.closed_at && me.can('operator') && (
            <button
              type="button"
              className="button"
              onClick={() =>
                confirm({
                  title: `Close ${i.ticket_id}?`,
                  effect: 'The activity history is kept. To run more commands, open a new investigation.',
                  verb: 'Close investigation',
                  run: (outcome) => close.mutateAsync(outcome),
                })
              }
            >
              Close investigation
            </button>
          )}
        </TicketActions>
      )}
    >
      {(i) => (
        <div className={i.page ? 'investigation with-page' : 'investigation'}>
          {i.page && <Notebook id={id} name={i.page_name ?? 'Markdown document'} canRun={!i.closed_at && me.can('operator')} />}
          <div className="stack">
            <Done id={id} />
            {!isGeneratedTicket(i.ticket_id) && <OtherEnvironments ticket={i.ticket_id} profile={i.environment_profile} />}
            {i.outcome && (
              <p className="muted">
                <UserText>{`${i.closed_by}: ${i.outcome}`}</UserText>
              </p>
            )}
            {!i.closed_at && me.can('operator') && <CommandLine id={id} />}
          </div>
        </div>
      )}
    </ThingPage>
  )
}
