import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { post } from '../api/request'
import { useMe } from '../api/session'
import { useIsSinglePerson } from '../api/singlePerson'
import type { PolicyProposal } from '../api/wire'
import { Note } from '../design/Mark'
import { Ago } from '../design/Time'
import { PersonName } from '../people/names'
import { confirm } from '../shell/confirm'
import { UserText } from '../workspace/UserText'
import { Changes } from './Changes'
import { PastRuns } from './PastRuns'
import { Sentences, Warnings } from './Presets'
import { useOpenProposals, useProposal } from './usePolicy'

/** Changes that wait for a second admin. */
export function Proposals({ revision }: { revision: string }) {
  const open = useOpenProposals().data ?? []
  const isSinglePerson = useIsSinglePerson()
  if (open.length === 0) return null
  return (
    <section className="panel" aria-label="Proposed changes">
      <header>
        <h2 className="grow">Proposed changes</h2>
        <span className="small muted">{isSinglePerson ? 'Requires your confirmation' : 'Requires approval from a second admin'}</span>
      </header>
      <ul className="proposals">
        {open.map((p) => (
          <li key={p.proposal_id}>
            <Proposal proposal={p} isOutdated={p.replaces !== revision} />
          </li>
        ))}
      </ul>
    </section>
  )
}

function Proposal({ proposal, isOutdated }: { proposal: PolicyProposal; isOutdated: boolean }) {
  const me = useMe()
  const queries = useQueryClient()
  const [shown, setShown] = useState(false)
  const isSinglePerson = useIsSinglePerson()
  const isMine = proposal.proposed_for === me.subject
  const isFromMySource = !isSinglePerson && (proposal.source_editors?.includes(me.subject) ?? false)
  const params = { path: { id: proposal.proposal_id } }
  const decided = async (answer: Promise<unknown>) => {
    await answer.finally(() => queries.invalidateQueries({ queryKey: ['policy'] }))
  }
  const accept = () =>
    confirm({ title: 'Accept this policy?', effect: 'The policy becomes active on every server within seconds and applies to all runs that start afterward.', verb: 'Accept', needsReason: false, run: (notes) => decided(post('/api/v1/policy/proposals/{id}/accept', { params, body: { notes } })) })
  const decline = () =>
    confirm({ title: isMine ? 'Withdraw your proposal?' : 'Reject this policy?', effect: 'The active policy does not change. Your reason is saved with the proposal.', verb: isMine ? 'Withdraw' : 'Reject', danger: true, run: (notes) => decided(post('/api/v1/policy/proposals/{id}/decline', { params, body: { notes } })) })
  return (
    <>
      <div className="row wrap">
        <div className="grow">
          <strong>
            <UserText>{proposal.reason}</UserText>
          </strong>
          <p className="muted">
            by {isMine ? 'you' : <PersonName subject={proposal.proposed_by} />}, <Ago at={proposal.proposed_at} />
          </p>
        </div>
        <button type="button" className="button small" aria-expanded={shown} onClick={() => setShown(!shown)}>
          {shown ? 'Hide changes' : 'Show changes'}
        </button>
        {me.can('admin') && shown && (!isMine || isSinglePerson) && !isFromMySource && !isOutdated && (
          <button type="button" className="button small primary" onClick={accept}>
            Accept
          </button>
        )}
        {me.can('admin') && (shown || isMine) && (
          <button type="button" className="button small" onClick={decline}>
            {isMine ? 'Withdraw' : 'Reject'}
          </button>
        )}
      </div>
      {proposal.preset && (
        <p>
          Switches to the <strong>{proposal.preset}</strong> preset:
        </p>
      )}
      {proposal.effects && <Sentences sentences={proposal.effects} />}
      <Warnings warnings={proposal.warnings ?? []} />
      {isFromMySource && <p className="muted">Another admin must accept this proposal because it came from a repository that you added or edited.</p>}
      {isOutdated && (
        <Note tone="wait" icon="waiting">
          The active policy has changed since this proposal was made. To apply this change, propose it again.
        </Note>
      )}
      {shown && <Texts id={proposal.proposal_id} isTried={me.can('admin') && !isOutdated} />}
    </>
  )
}

function Texts({ id, isTried }: { id: string; isTried: boolean }) {
  const texts = useProposal(id).data
  if (!texts) return <p className="muted">Loading…</p>
  return (
    <div className="policy-proposal">
      <Changes before={texts.former ?? ''} after={texts.data ?? ''} />
      {isTried && <PastRuns text={texts.data ?? ''} isReady />}
    </div>
  )
}
