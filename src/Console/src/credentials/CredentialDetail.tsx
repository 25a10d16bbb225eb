import { useQueryClient } from '@tanstack/react-query'
import { Link, useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { usePages } from '../api/pages'
import { get, remove } from '../api/request'
import { useMe } from '../api/session'
import type { Credential, CredentialReference } from '../api/wire'
import { Empty, Environment, Wrong } from '../design/Mark'
import { Panel } from '../design/Panel'
import { sentence } from '../design/states'
import { Ago } from '../design/Time'
import { PersonName } from '../people/names'
import { confirm } from '../shell/confirm'
import { More } from '../shell/ListPage'
import { PageProblem } from '../shell/PageProblem'
import { toast } from '../shell/toasts'
import { Dependents } from '../targets/Dependents'
import { TargetLink } from '../targets/TargetLink'
import { UserText } from '../workspace/UserText'
import { CredentialForm } from './CredentialForm'
import { type CredentialGroup, describeStorage, environments } from './credentials'
import { Leases } from './Leases'
import { useCredentials } from './useCredentials'

/** One credential: its value for each environment, what refers to it, and its leases. */
export function CredentialDetail({ id }: { id: string }) {
  const { data, error, refetch } = useCredentials()
  if (error && !data) return <PageProblem error={error} reset={() => void refetch()} />
  const group = data?.find((candidate) => candidate.id === id)
  return (
    <div className="page narrow-page">
      <p className="small">
        <Link to="/credentials">Credentials</Link>
      </p>
      <h1>
        <UserText>{id}</UserText>
      </h1>
      {data && !group && <Empty icon="search" title="This credential does not exist" />}
      {group && <Details group={group} />}
    </div>
  )
}

function Details({ group }: { group: CredentialGroup }) {
  const { id } = group
  const uses = usePages(['credential-usage', id], (cursor, signal) => get('/api/v1/credentials/{id}/usage', { params: { path: { id }, query: { limit: 50, cursor } }, signal }))
  return (
    <>
      <Panel title="Values">
        <ul className="item-list">
          {environments.map((environment) => (
            <Value key={environment} group={group} environment={environment} />
          ))}
        </ul>
      </Panel>
      <Panel title="Used by">
        <Wrong className="inside">{uses.error?.message}</Wrong>
        {uses.data?.length === 0 && <p className="inside muted">Nothing refers to this credential yet.</p>}
        <ul className="item-list">
          {uses.data?.map((use) => (
            <li key={`${use.kind} ${use.name}`}>
              <span className="muted">{sentence(use.kind)}</span> <UseLink use={use} />
            </li>
          ))}
        </ul>
      </Panel>
      <More of={uses} />
      <Leases credential={id} />
    </>
  )
}

function UseLink({ use: { kind, name } }: { use: CredentialReference }) {
  if (kind === 'runbook') return <Link to="/runbooks/$id" params={{ id: name }}>{name}</Link>
  if (kind === 'repository') return <Link to="/sources" search={{ name }}>{name}</Link>
  return <TargetLink kind={kind} name={name} />
}

function Value({ group, environment }: { group: CredentialGroup; environment: string }) {
  const me = useMe()
  const queries = useQueryClient()
  const navigate = useNavigate()
  const [isEditing, setEditing] = useState(false)
  const row = group.rows.find(({ scope }) => scope === environment)
  const confirmRemoval = ({ version }: Credential) =>
    confirm({
      title: `Remove ${group.id} from ${environment}?`,
      effect: (
        <Dependents collection="credentials" id={group.id} scope={environment}>
          You cannot undo this. Runs in {environment} that need this credential will fail.
        </Dependents>
      ),
      verb: 'Remove',
      danger: true,
      needsReason: false,
      run: async () => {
        await remove('/api/v1/credentials/{id}', { params: { path: { id: group.id }, query: { scope: environment } }, headers: { 'If-Match': `"${version}"` } })
        if (group.rows.length === 1) await navigate({ to: '/credentials' })
        await queries.invalidateQueries({ queryKey: ['credentials'] })
      },
    })
  const finish = () => {
    setEditing(false)
    toast('ok', 'completed', `Saved the ${environment} value of ${group.id}.`)
  }
  return (
    <li data-environment={environment}>
      <Environment name={environment} />
      <div className="item-text">
        {row ? (
          <>
            Stored in {describeStorage(row)}
            {row.capability && `, for workers with the capability ${row.capability}`}
            <div className="small faint">
              Updated <Ago at={row.updated_at} /> by <PersonName subject={row.updated_by} />
            </div>
          </>
        ) : (
          <span className="muted">No value</span>
        )}
      </div>
      {me.can('admin') && (
        <span className="row">
          <button type="button" className="button small" onClick={() => setEditing(true)}>
            {row ? 'Replace' : 'Add value'}
          </button>
          {row && (
            <button type="button" className="button small danger" onClick={() => confirmRemoval(row)}>
              Remove
            </button>
          )}
        </span>
      )}
      {isEditing && <CredentialForm id={group.id} environment={environment} replaces={row} onClose={() => setEditing(false)} onDone={finish} />}
    </li>
  )
}
