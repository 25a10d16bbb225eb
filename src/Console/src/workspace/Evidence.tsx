import { getRouteApi } from '@tanstack/react-router'
import { useChain } from '../api/queries'
import type { Session } from '../api/shapes'
import { Icon } from '../design/Icon'
import { Note, Wrong } from '../design/Mark'
import { count } from '../design/text'
import { evidenceFile, useDownload } from './download'

const route = getRouteApi('/executions/$id')

/** What proves the session: its chain of events, as a signed file to take away, and as a slider through time. */
export function Evidence({ session, last }: { session: Session; last: number }) {
  const { at } = route.useSearch()
  const navigate = route.useNavigate()
  const end = Math.max(session.last_event_seq, 1)
  return (
    <div className="stack evidence">
      <section className="stack tight">
        <h2>Run history</h2>
        <p className="muted">Select an event to see the run’s steps, output, timeline and plan at that point. This does not change the run.</p>
        <div className="row">
          <input
            type="range"
            className="grow"
            min={1}
            max={end}
            value={at ?? end}
            aria-label="Event"
            aria-valuetext={at === undefined ? 'now' : `after event ${at} of ${end}`}
            onChange={(e) => void navigate({ search: (s) => ({ ...s, at: Number(e.target.value) === end ? undefined : Number(e.target.value) }), replace: true })}
          />
          <span className="nowrap slider-value">{at === undefined ? 'now' : `event ${at}`}</span>
        </div>
      </section>
      <Chain session={session} last={last} />
      <Export session={session.session_id} />
    </div>
  )
}

/** Whether the stored events are those that were written. While the session runs, its last ones are still to come; they are looked at when it pauses or ends. */
function Chain({ session, last }: { session: Session; last: number }) {
  const still = session.state === 'executing' || session.state === 'rollback'
  const chain = useChain(session.session_id, still ? 0 : session.last_event_seq)
  const found = chain.data
  return (
    <section className="stack tight">
      <h2>Hash chain</h2>
      <p className="muted">Each event contains the hash of the previous event. Changing, removing or inserting an event breaks the chain.</p>
      {chain.error && (
        <Note tone="wait" icon="waiting">
          Could not verify the hash chain: {chain.error.message}
        </Note>
      )}
      {!found && !chain.error && <Note icon="running">Verifying…</Note>}
      {found?.intact && (
        <Note tone="ok" icon="completed">
          <strong>Intact.</strong> Hash chain verified
          for {found.events === 1 ? 'the stored event' : `all ${count(found.events, 'stored event')}`}.
          {last >= found.events ? ' All of the run’s events are loaded, with no gaps.' : ` Events loaded so far: ${last}.`}
          <div className="faint small">
            Latest hash: <code className="mono hash">{found.head}</code>
          </div>
        </Note>
      )}
      {found?.break && (
        <Note tone="bad" icon="failed">
          <strong>Broken at event {found.break.event_id}:</strong> {found.break.reason}. Do not rely on this record. Notify your database
          administrator and keep the signed evidence.
        </Note>
      )}
    </section>
  )
}

function Export({ session }: { session: number }) {
  const { isAllowed, saving } = useDownload(session)
  return (
    <section className="stack tight">
      <h2>Signed evidence</h2>
      <p className="muted">The evidence is a single file that contains the run’s events, policy decisions, approvals, credential leases and output. To make tampering detectable, this instance signs the file and stores a checkpoint outside the database. Anyone with the instance’s public key can verify it offline:</p>
      <code className="command">./cavra evidence verify {evidenceFile(session)}</code>
      {isAllowed ? (
        <div className="row">
          <button type="button" className="button" disabled={saving.isPending} onClick={() => saving.mutate()}>
            <Icon name="download" /> {saving.isPending ? 'Preparing…' : 'Download'}
          </button>
          {saving.data && <span className="muted">Downloaded ({saving.data}). The download is recorded in the audit log.</span>}
        </div>
      ) : (
        <p className="muted row">
          <Icon name="info" /> You need the operator or auditor role to download evidence.
        </p>
      )}
      <Wrong>{saving.error?.message}</Wrong>
    </section>
  )
}
