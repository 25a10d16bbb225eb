import { useState } from 'react'
import { useFoundRunbooks, useNamedRunbooks } from '../api/queries'
import { Icon } from '../design/Icon'
import { count } from '../design/text'
import { usePause } from '../design/usePause'
import { UserText } from '../workspace/UserText'

const most = 20

/** Chooses a runbook among the first that match what is typed. */
export function RunbookChoice({ chosen, onChoose }: { chosen: string | undefined; onChoose: (id: string | undefined) => void }) {
  const [query, setQuery] = useState('')
  const answer = useFoundRunbooks(usePause(query), most, !chosen)
  const found = answer.data?.items ?? []
  const current = useNamedRunbooks([chosen]).data?.get(chosen ?? '')
  if (chosen)
    return (
      <div className="field">
        <span className="label">Runbook</span>
        <div className="row">
          <div className="grow">
            <strong>
              <UserText>{current?.title ?? chosen}</UserText>
            </strong>
            <div className="faint small">
              {chosen}
              {current && ` v${current.version}, ${count(current.step_count, 'step')}`}
            </div>
          </div>
          <button type="button" className="button small" onClick={() => onChoose(undefined)}>
            Change
          </button>
        </div>
      </div>
    )
  return (
    <div className="field">
      <label htmlFor="runbook">Runbook</label>
      <div className="search">
        <Icon name="search" size={14} />
        <input id="runbook" className="input" type="search" data-search autoFocus placeholder="Search runbooks" value={query} onChange={(e) => setQuery(e.target.value)} onKeyDown={(e) => {
            if (e.key !== 'Enter') return
            e.preventDefault()
            if (found[0]) onChoose(found[0].runbook_id)
          }} />
      </div>
      <ul className="choices" aria-label="Runbooks">
        {found.map((r) => (
          <li key={r.runbook_id}>
            <button type="button" data-row data-runbook={r.runbook_id} onClick={() => onChoose(r.runbook_id)}>
              <strong>
                <UserText>{r.title}</UserText>
              </strong>
              <span className="faint small">
                {r.runbook_id} · {count(r.step_count, 'step')}{r.owner && <> · <UserText>{r.owner}</UserText></>}
              </span>
            </button>
          </li>
        ))}
        {answer.data && found.length === 0 && <li className="empty">No runbooks match. Search by title, ID, owner or host.</li>}
        {(answer.data?.items.length ?? 0) >= most && <li className="small muted more-choices">Type to search for more runbooks.</li>}
      </ul>
    </div>
  )
}
