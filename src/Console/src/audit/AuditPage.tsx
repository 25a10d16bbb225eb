import { getRouteApi } from '@tanstack/react-router'
import { Tabs } from '../design/Tabs'
import { Log } from './Log'
import { Report } from './Report'
import './audit.css'

const route = getRouteApi('/audit')

const tabs = [
  { id: 'log', label: 'Log' },
  { id: 'report', label: 'Evidence report' },
  { id: 'controls', label: 'Controls' },
] as const

/** For auditors: who did what, and what proves the runs of a time. */
export function AuditPage() {
  const { tab, from, to, environment } = route.useSearch()
  const navigate = route.useNavigate()
  const shown = tab === 'report' || tab === 'controls' ? tab : 'log'
  return (
    <div className="page">
      <div className="page-title">
        <h1>Audit</h1>
      </div>
      <Tabs tabs={tabs} value={shown} onChange={(next) => void navigate({ search: { tab: next === 'log' ? undefined : next, from, to, environment } })} label="Audit" />
      <div role="tabpanel" id="tab-panel" aria-labelledby={`tab-${shown}`} className="stack">
        {shown === 'log' ? <Log /> : <Report showsControls={shown === 'controls'} />}
      </div>
    </div>
  )
}
