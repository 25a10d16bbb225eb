import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { useFoundRunbooks, useNamedRunbooks } from '../api/queries'
import { useMe } from '../api/session'
import type { Runbook, Session } from '../api/shapes'
import { Visible } from '../design/Command'
import { Icon } from '../design/Icon'
import { usePause } from '../design/usePause'
import { Pin } from '../runbooks/Pin'
import { usePins } from '../runbooks/pins'
import { likely } from './numbers'

const most = 9

/** The runbooks that this person pinned or ran lately, each with its way to the plan; any other by a few letters. */
export function QuickStart({ mine }: { mine: Session[] }) {
  const me = useMe()
  const [query, setQuery] = useState('')
  const text = usePause(query)
  const [pins] = usePins()
  const used = [...new Set(mine.map((r) => r.runbook_id))].slice(0, most)
  const named = useNamedRunbooks([...pins, ...used]).data
  const found = useFoundRunbooks(text, most)
  const items = found.data?.items ?? []
  const shown = text ? items : likely(pins, used, named, items, most)
  const title = me.can('operator') ? 'Start a runbook' : 'Find a runbook'
  return (
    <section className="stack" aria-label={title}>
      <div className="row wrap">
        <h2 className="grow">{title}</h2>
        <div className="search">
          <Icon name="search" size={14} />
          <input
            className="input"
            type="search"
            data-search
            placeholder="Title, owner or host"
            aria-label="Search runbooks"
            value={query}
            onChange={(e) => setQuery(e.target.value)}
          />
        </div>
      </div>
      {found.isPending && <p className="muted">Loading…</p>}
      {found.data && shown.length === 0 && <p className="muted">{text ? 'No runbooks match your search.' : 'No runbooks yet.'}</p>}
      <ul className="quick-start">
        {shown.map((r) => (
          <Card key={r.runbook_id} runbook={r} />
        ))}
      </ul>
      {found.data?.next_cursor && (
        <Link to="/runbooks" className="small">
          All runbooks
        </Link>
      )}
    </section>
  )
}

function Card({ runbook: r }: { runbook: Runbook }) {
  const me = useMe()
  return (
    <li className="panel">
      <span className="grow">
        <Link to="/runbooks/$id" params={{ id: r.runbook_id }} className="row-link" data-row>
          <bdi>
            <Visible>{r.title}</Visible>
          </bdi>
        </Link>
        <span className="faint small clip">{r.runbook_id}</span>
      </span>
      <Pin id={r.runbook_id} title={r.title} />
      {me.can('operator') && (
        <Link to="/executions/new" search={{ runbook: r.runbook_id }} className="button small" aria-label={`Start ${r.title}`}>
          Start
        </Link>
      )}
    </li>
  )
}
