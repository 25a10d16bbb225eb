import { Link, Outlet, useNavigate } from '@tanstack/react-router'
import { useIsFetching } from '@tanstack/react-query'
import { useState } from 'react'
import { useChanges } from '../changes/useChanges'
import { useApprovals } from '../api/queries'
import { useReachable } from '../api/connection'
import { useMe } from '../api/session'
import { Icon } from '../design/Icon'
import { Confirmations } from './confirm'
import { Account } from './Account'
import { focusSearch, moveRow, useKeys } from './keys'
import { KeyHelp } from './KeyHelp'
import { Palette, usePaletteKey } from './Palette'
import { PageIcon } from './PageIcon'
import { menu, pages } from './pages'
import { SettingsMenu, useInSettings } from './SettingsMenu'
import { Toasts } from './toasts'
import { useFinished } from './finished'
import { useNotices } from '../following/useNotices'
import './shell.css'

/** What stands around every page. */
export function Shell() {
  const [open, setOpen] = useState<'palette' | 'keys' | null>(null)
  const navigate = useNavigate()
  const loading = useIsFetching({ predicate: (q) => q.state.status === 'pending' }) > 0
  useChanges()
  useFinished()
  useNotices()
  usePaletteKey(() => setOpen('palette'))
  useKeys({
    ...Object.fromEntries(pages.map((p) => [`g ${p.key}`, () => void navigate({ to: p.to })])),
    n: () => void navigate({ to: '/executions/new' }),
    j: () => moveRow(1),
    k: () => moveRow(-1),
    '/': focusSearch,
    '?': () => setOpen('keys'),
  })
  return (
    <div className="shell">
      <a className="skip" href="#page">
        Skip to content
      </a>
      <Navigation onSearch={() => setOpen('palette')} onKeys={() => setOpen('keys')} />
      <div className="page-frame">
        <Offline />
        <main id="page" tabIndex={-1} aria-busy={loading}>
          <SettingsMenu />
          <Outlet />
        </main>
      </div>
      {open === 'palette' && <Palette onClose={() => setOpen(null)} />}
      {open === 'keys' && <KeyHelp onClose={() => setOpen(null)} />}
      <Confirmations />
      <Toasts />
    </div>
  )
}

function Navigation({ onSearch, onKeys }: { onSearch: () => void; onKeys: () => void }) {
  const me = useMe()
  const [more, setMore] = useState(false)
  const inSettings = useInSettings()
  const approvals = useApprovals().data?.items ?? []
  const mine = approvals.filter((a) => a.eligible).length
  return (
    <nav className={`navigation ${more ? 'open' : ''}`} aria-label="Main" onClick={(e) => (e.target as HTMLElement).closest('a') && setMore(false)}>
      <div className="brand">
        <span className="logo" aria-hidden="true" />
        <span>Cavra</span>
      </div>
      <button type="button" className="search-button" onClick={onSearch}>
        <Icon name="search" /> <span className="grow">Search</span> <kbd>Ctrl K</kbd>
      </button>
      <ul>
        {menu
          .filter((p) => p.roles?.some(me.can) ?? true)
          .map((p) => (
            <li key={p.to} className={p.first ? 'first' : ''}>
              <Link
                to={p.to}
                activeOptions={{ exact: p.to === '/' }}
                activeProps={{ 'aria-current': 'page' }}
                {...(p.to === '/settings' && inSettings ? { 'aria-current': 'page' } : {})}
              >
                <PageIcon name={p.icon} size={17} />
                <span>{p.name}</span>
                {p.to === '/approvals' && approvals.length > 0 && (
                  <span className={`badge ${mine > 0 ? 'mine' : ''}`} title={`${approvals.length} pending, ${mine} waiting for you`}>
                    {mine || approvals.length}
                    <span className="unseen">{mine > 0 ? ' waiting for you' : ' pending'}</span>
                  </span>
                )}
              </Link>
            </li>
          ))}
        <li className="first more">
          <button type="button" aria-expanded={more} onClick={() => setMore(!more)}>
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

function Offline() {
  return useReachable() ? null : (
    <div className="offline" role="alert">
      <Icon name="offline" /> Cannot reach the server. This page may be out of date. Retrying every few seconds.
    </div>
  )
}
