import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { usePages } from '../api/pages'
import { get } from '../api/request'
import type { CredentialLease } from '../api/wire'
import { Mark, Wrong } from '../design/Mark'
import { Panel } from '../design/Panel'
import { lookOf, type StateLook } from '../design/states'
import { type Column, Table } from '../design/Table'
import { Ago } from '../design/Time'
import { More } from '../shell/ListPage'
import { UserText } from '../workspace/UserText'

const looks: Record<string, StateLook> = {
  granted: { word: 'Granted', icon: 'pending', tone: 'run' },
  leased: { word: 'In use', icon: 'running', tone: 'run' },
  revoked: { word: 'Revoked', icon: 'completed', tone: 'ok' },
  failed: { word: 'Failed', icon: 'failed', tone: 'bad' },
  expired: { word: 'Expired', icon: 'waiting', tone: 'wait' },
  revocation_asked: { word: 'Revoking', icon: 'waiting', tone: 'wait' },
}

/** Lists the steps that had access to one credential, or to any credential. */
export function Leases({ credential }: { credential?: string }) {
  const [gaps, setGaps] = useState(false)
  const leases = usePages(['leases', credential, gaps], (cursor, signal) =>
    get('/api/v1/credentials/leases', { params: { query: { credential_id: credential, gaps: gaps || undefined, limit: 20, cursor } }, signal }),
  )
  const filter = (
    <label className="row small">
      <input type="checkbox" checked={gaps} onChange={(e) => setGaps(e.target.checked)} /> Show only leases that may still be valid
    </label>
  )
  return (
    <>
      <Panel title="Leases" tools={filter}>
        <Wrong className="inside">{leases.error?.message}</Wrong>
        {leases.data?.length === 0 && <p className="inside muted">{gaps ? 'No leases are open or unconfirmed.' : 'No leases yet. Cavra records a lease each time a step uses a credential.'}</p>}
        {!!leases.data?.length && <Table id={(lease) => lease.lease_id} rows={leases.data} columns={credential ? columns : [credentialColumn, ...columns]} className="rows" label="Lease history" />}
      </Panel>
      <More of={leases}>Show older leases</More>
    </>
  )
}

const credentialColumn: Column<CredentialLease> = { name: 'Credential', cell: (lease) => lease.credential_id }

const columns: Column<CredentialLease>[] = [
  {
    name: 'Used by',
    cell: (lease) => (
      <Link to="/executions/$id" params={{ id: String(lease.session_id) }} search={{ step: lease.step_number }}>
        Run {lease.session_id}, {lease.is_rollback && 'rollback of '}step {lease.step_number}
      </Link>
    ),
  },
  {
    name: 'State',
    cell: (lease) => (
      <>
        <Mark look={lookOf(looks, lease.state)} />
        {lease.detail && lease.state !== 'revoked' && (
          <div className="small muted">
            <UserText>{lease.detail}</UserText>
          </div>
        )}
      </>
    ),
  },
  { name: 'Worker', className: 'wide', cell: (lease) => lease.worker_id },
  { name: 'Granted', className: 'number desk', cell: (lease) => <Ago at={lease.granted_at} /> },
]
