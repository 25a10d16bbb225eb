import { getRouteApi, Link, useNavigate } from '@tanstack/react-router'
import { getFile, getStream } from '../api/request'
import { useMe } from '../api/session'
import { ArchiveDownload } from '../audit/ArchiveDownload'
import { Chip, Wrong } from '../design/Mark'
import { Elapsed } from '../design/Time'
import { formatProfile } from '../executions/profiles'
import { draftKey, writeDraft } from '../runbooks/drafts'
import { confirm } from '../shell/confirm'
import { useSaving } from '../shell/save'
import { ThingPage } from '../shell/ThingPage'
import { People } from '../workspace/People'
import { UserText } from '../workspace/UserText'
import { CommandLine } from './CommandLine'
import { UndoTicketButton } from '../workspace/UndoOffer'
import { Done } from './Done'
import { Notebook } from './Notebook'
import { useActing, useInvestigation } from './useInvestigation'
import './investigations.css'

const route = getRouteApi('/investigations/$id')

/** One investigation: its document as a notebook, its activity, and the command line. */
export function InvestigationPage() {
  const id = Number(route.useParams().id)
  const found = useInvestigation(id)
  const me = useMe()
  const navigate = useNavigate()
  const { close } = useActing(id)
  const params = { path: { id: String(id) } }
  const timeline = useSaving(`timeline-${id}.md`, () => getFile('/api/v1/investigations/{id}/timeline', { params }))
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
        <div className="row wrap">
          <ArchiveDownload fileName={`evidence-${id}.zip`} request={(signal) => getStream('/api/v1/investigations/{id}/evidence', { params, signal })}>
            Download evidence
          </ArchiveDownload>
          <button type="button" className="button" disabled={timeline.isPending} onClick={() => timeline.mutate()}>
            Export timeline
          </button>
          <Wrong>{timeline.error?.message}</Wrong>
          {me.can('admin') && (
            <button type="button" className="button" onClick={() => void draft()}>
              Draft a runbook
            </button>
          )}
          {me.can('operator') && <UndoTicketButton ticket={i.ticket_id} />}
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
        </div>
      )}
    >
      {(i) => (
        <div className={i.page ? 'investigation with-page' : 'investigation'}>
          {i.page && <Notebook id={id} name={i.page_name ?? 'Markdown document'} canRun={!i.closed_at && me.can('operator')} />}
          <div className="stack">
            <Done id={id} />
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
