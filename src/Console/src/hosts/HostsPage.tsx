import { getRouteApi, Link } from '@tanstack/react-router'
import { useState } from 'react'
import { usePages } from '../api/pages'
import { get, Problem } from '../api/request'
import type { Host } from '../api/shapes'
import { Visible } from '../design/Command'
import { Empty } from '../design/Mark'
import type { Column } from '../design/Table'
import { Typed } from '../design/Typed'
import { environments } from '../targets/fields'
import { TargetList } from '../targets/TargetList'
import { hostKind } from './hostKind'
import { HostWarnings } from './HostWarnings'
import { ImportDialog } from './ImportDialog'
import { LastResult } from './LastResult'

const route = getRouteApi('/hosts')

/** The hosts that steps can reach over SSH. */
export function HostsPage() {
  const filter = route.useSearch()
  const query = { ...filter, missing: filter.missing === 'true' || undefined, limit: 100 }
  const hosts = usePages([hostKind.listKey, filter], (cursor, signal) => get('/api/v1/hosts', { params: { query: { ...query, cursor } }, signal }))
  const isFiltered = Object.values(filter).some((value) => value !== undefined)
  return (
    <TargetList
      kind={hostKind}
      list={hosts}
      columns={listColumns}
      marks={(host) => <HostWarnings host={host} />}
      adminTools={<ImportButton />}
      filters={<Filters labelProblem={hosts.error instanceof Problem ? hosts.error.errors['label']?.join('; ') : undefined} />}
      empty={
        <Empty icon="hosts" title={isFiltered ? 'No hosts match these filters' : 'No hosts yet'}>
          {isFiltered ? (
            <Link to="/hosts" className="button">
              Clear filters
            </Link>
          ) : (
            <p>Add the hosts that your runbooks connect to over SSH.</p>
          )}
        </Empty>
      }
    />
  )
}

function listColumns(hosts: Host[]): Column<Host>[] {
  const names = hosts.map((host) => host.name)
  return [
    { name: 'Address', className: 'desk', look: 'mono', cell: (host) => host.address },
    { name: 'Last result', className: 'desk', cell: (host) => <LastResult name={host.name} listed={names} /> },
    { name: 'Origin', className: 'wide', look: 'muted', cell: (host) => (host.source ? <Visible>{host.source}</Visible> : 'manual') },
  ]
}

function ImportButton() {
  const [isOpen, setOpen] = useState(false)
  return (
    <>
      <button type="button" className="button" onClick={() => setOpen(true)}>
        Import
      </button>
      {isOpen && <ImportDialog onClose={() => setOpen(false)} />}
    </>
  )
}

function Filters({ labelProblem }: { labelProblem: string | undefined }) {
  const filter = route.useSearch()
  const navigate = route.useNavigate()
  const setFilter = (change: Partial<typeof filter>) => void navigate({ search: (search) => ({ ...search, ...change }), replace: true })
  const isOnlyMissing = filter.missing === 'true'
  return (
    <div className="row wrap">
      <Typed label="Name or address" value={filter.text} onChange={(text) => setFilter({ text })} search />
      <Typed label="Labels, e.g. role=web" value={filter.label} onChange={(label) => setFilter({ label })} wrong={labelProblem !== undefined} />
      <select
        className="input narrow"
        aria-label="Environment"
        value={filter.environment ?? ''}
        onChange={(event) => setFilter({ environment: event.target.value || undefined })}
      >
        <option value="">All environments</option>
        {environments.map((environment) => (
          <option key={environment}>{environment}</option>
        ))}
      </select>
      <button
        type="button"
        className="button"
        aria-pressed={isOnlyMissing}
        title="Show only hosts that were removed from their original inventory"
        onClick={() => setFilter({ missing: isOnlyMissing ? undefined : 'true' })}
      >
        Missing
      </button>
      {labelProblem && (
        <p className="small tone-bad" role="status">
          Labels {labelProblem}
        </p>
      )}
    </div>
  )
}
