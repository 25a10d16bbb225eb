import { Link, useLocation } from '@tanstack/react-router'
import { useState, type ReactNode } from 'react'
import { useApprovals } from '../api/queries'
import { useMe } from '../api/session'
import { Icon } from '../design/Icon'
import { Account } from './Account'
import { areas, findArea, isListed } from './pages'

/** The sidebar, which is a bar at the bottom on a phone. */
export function Navigation({ onSearch, onKeys }: { onSearch: () => void; onKeys: () => void }): ReactNode {
  const me = useMe()
  const [isExpanded, setExpanded] = useState(false)
  const current = findArea(useLocation().pathname)
  return (
    <nav className={isExpanded ? 'navigation open' : 'navigation'} aria-label="Main">
      <div className="brand">
        <span className="logo" aria-hidden="true" /> Cavra
      </div>
      <button type="button" className="search-button" onClick={onSearch}>
        <Icon name="search" />
        <span className="grow">Search</span>
        <kbd>Ctrl K</kbd>
      </button>
      <ul>
        {areas.filter((area) => isListed(area.pages[0], me.can)).map((area) => (
          <li key={area.name} className={area.isPrimary ? 'first' : undefined}>
            <Link to={area.pages[0].to} aria-current={area === current ? 'page' : undefined} onClick={() => setExpanded(false)}>
              <Icon name={area.icon} size={17} />
              <span>{area.name}</span>
              {area.pages[0].to === '/approvals' && <ApprovalCount />}
            </Link>
          </li>
        ))}
        <li className="first more">
          <button type="button" aria-expanded={isExpanded} onClick={() => setExpanded(!isExpanded)}>
            <Icon name="more" size={17} />
            <span>More</span>
          </button>
        </li>
      </ul>
      <div className="navigation-end">
        <Account onKeys={onKeys} />
      </div>
    </nav>
  )
}

function ApprovalCount() {
  const approvals = useApprovals().data?.items ?? []
  const eligible = approvals.filter((approval) => approval.eligible).length
  if (approvals.length === 0) return null
  return (
    <span className={eligible > 0 ? 'badge mine' : 'badge'}>
      {eligible || approvals.length}
      <span className="unseen">{eligible > 0 ? ' waiting for you' : ' pending'}</span>
    </span>
  )
}
