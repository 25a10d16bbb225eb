import { getRouteApi, Link, useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { usePages } from '../api/pages'
import { get, Problem } from '../api/request'
import { useMe } from '../api/session'
import type { Host } from '../api/shapes'
import { Visible } from '../design/Command'
import { Chip, Empty, Environment } from '../design/Mark'
import { type Column, Table } from '../design/Table'
import { Typed } from '../design/Typed'
import { Add, ListPage } from '../shell/ListPage'
import { HostForm } from './HostForm'
import { ImportDialog } from './ImportDialog'
import { LastResult } from './LastResult'
import './hosts.css'

const route = getRouteApi('/hosts')

/** The inventory: what steps may act on over SSH. */
export function HostsPage() {
  const filter = route.useSearch()
  const navigate = useNavigate()
  const me = useMe()
  const hosts = usePages(['hosts', filter], (cursor, signal) => get('/api/v1/hosts', { params: { query: { ...filter, missing: filter.missing === 'true' || undefined, limit: 100, cursor } }, signal }))
  const [isImporting, setImporting] = useState(false)
  const isFiltered = Object.values(filter).some((v) => v !== undefined)
  return (
    <ListPage
      title="Hosts"
      list={hosts}
      tools={
        me.can('admin') && (
          <>
            <button type="button" className="button" onClick={() => setImporting(true)}>
              Import
            </button>
            {isImporting && <ImportDialog onClose={() => setImporting(false)} />}
            <Add text="Add host" form={(close) => <HostForm onClose={close} onDone={(host) => void navigate({ to: '/hosts/$name', params: { name: host.name } })} />} />
          </>
        )
      }
      above={<Filters labelProblem={hosts.error instanceof Problem ? hosts.error.errors['label']?.join('; ') : undefined} />}
      table={(items) => <Table kind="host" id={(h) => h.name} rows={items} columns={columns(items.map((h) => h.name))} className="rows hosts-table" />}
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

function Filters({ labelProblem }: { labelProblem: string | undefined }) {
  const filter = route.useSearch()
  const navigate = route.useNavigate()
  const set = (change: Partial<typeof filter>) => void navigate({ search: (s) => ({ ...s, ...change }), replace: true })
  return (
    <div className="row wrap">
      <Typed label="Name or address" value={filter.text} onChange={(text) => set({ text })} search />
      <Typed label="Labels, e.g. role=web" value={filter.label} onChange={(label) => set({ label })} wrong={labelProblem !== undefined} />
      <select className="input narrow" aria-label="Environment" value={filter.environment ?? ''} onChange={(e) => set({ environment: e.target.value || undefined })}>
        <option value="">All environments</option>
        {['dev', 'staging', 'prod'].map((e) => (
          <option key={e}>{e}</option>
        ))}
      </select>
      <button type="button" className="button" aria-pressed={filter.missing === 'true'} title="Show only hosts that were removed from their original inventory" onClick={() => set({ missing: filter.missing === 'true' ? undefined : 'true' })}>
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

const columns = (listed: readonly string[]): Column<Host>[] => [
  {
    name: 'Name',
    cell: (h) => (
      <>
        <Link to="/hosts/$name" params={{ name: h.name }} data-row className="row-link">
          {h.name}
        </Link>
        <Warnings host={h} />
      </>
    ),
  },
  { name: 'Address', className: 'desk', look: 'mono', cell: (h) => h.address },
  { name: 'Environment', cell: (h) => <Environment name={h.environment} /> },
  { name: 'Last result', className: 'desk', cell: (h) => <LastResult name={h.name} listed={listed} /> },
  { name: 'Labels', className: 'wide', cell: (h) => <Labels host={h} /> },
  { name: 'Origin', className: 'wide', look: 'muted', cell: (h) => (h.source ? <Visible>{h.source}</Visible> : 'manual') },
]

/** Why no step acts on it, if none does. */
export function Warnings({ host }: { host: Host }) {
  return (
    <>
      {host.missing_since && (
        <Chip tone="wait" icon="unknown" title="This host was removed from its original inventory, so steps no longer run on it">
          missing
        </Chip>
      )}
      {!host.key_credential && !host.certificate && (
        <Chip tone="wait" icon="waiting" title="Steps cannot log in without an SSH key">
          no key
        </Chip>
      )}
      {(host.host_keys ?? []).length === 0 && (
        <Chip tone="wait" icon="waiting" title="Steps cannot connect without a host key">
          no host key
        </Chip>
      )}
    </>
  )
}

export function Labels({ host }: { host: Host }) {
  return (
    <span className="mono small">
      <Visible>
        {Object.entries(host.labels ?? {})
          .map(([name, value]) => `${name}=${value}`)
          .join(', ')}
      </Visible>
    </span>
  )
}
