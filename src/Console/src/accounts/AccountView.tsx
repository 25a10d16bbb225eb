import { useQuery, useQueryClient } from '@tanstack/react-query'
import { Link, useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { get, post, remove } from '../api/request'
import { useMe } from '../api/session'
import type { ServiceAccount } from '../api/wire'
import { Visible } from '../design/Command'
import { Note } from '../design/Mark'
import { Ago } from '../design/Time'
import { Requests } from '../agents/Requests'
import { PersonName } from '../people/names'
import { showRevocation } from '../people/revocation'
import { confirm } from '../shell/confirm'
import { ThingPage } from '../shell/ThingPage'
import { Dependents } from '../targets/Dependents'
import { UserText } from '../workspace/UserText'
import { AccountForm } from './AccountForm'
import { Kind, State } from './AccountsPage'
import { isAuditAccount, roleOf, startsOf } from './fields'
import { Tokens } from './Tokens'

const permissions = { operator: 'Start and manage runs (cannot approve)', reader: 'Run only commands that read', viewer: 'View only' }

/** One account: what it may do, and its tokens. */
export function AccountView({ name }: { name: string }) {
  const found = useQuery({ queryKey: ['account', name], queryFn: ({ signal }) => get('/api/v1/accounts/{id}', { params: { path: { id: name } }, signal }) })
  const me = useMe()
  const queries = useQueryClient()
  const show = (next: ServiceAccount) => {
    queries.setQueryData(['account', name], next)
    void queries.invalidateQueries({ queryKey: ['accounts'] })
  }
  return (
    <ThingPage
      name={name}
      found={found}
      up={<Link to="/accounts">Service accounts</Link>}
      marks={(account) => (
        <>
          <Kind account={account} />
          <State account={account} />
        </>
      )}
      actions={(account) => <Actions account={account} onChange={show} />}
    >
      {(account) => (
        <>
          {!account.enabled && (
            <Note tone="bad" icon="paused">
              This account is disabled, and its tokens are rejected: <UserText>{account.disabled_reason ?? ''}</UserText>
            </Note>
          )}
          <OwnerWarning account={account} />
          <section className="panel" aria-label="Limits">
            <div className="inside">
              <Facts account={account} />
            </div>
          </section>
          <Tokens account={account} onChange={show} />
          {(me.can('operator') || me.can('admin') || me.can('auditor')) && <Requests account={account.name} />}
        </>
      )}
    </ThingPage>
  )
}

function OwnerWarning({ account: { name, owner } }: { account: ServiceAccount }) {
  const { data } = useQuery({
    queryKey: ['account-owner', name, owner],
    queryFn: ({ signal }) => get('/api/v1/accounts/{id}/owner', { params: { path: { id: name } }, signal }),
  })
  if (!data?.warning) return null
  return (
    <Note tone="wait" icon="waiting">
      <UserText>{data.warning}</UserText>
    </Note>
  )
}

function Actions({ account, onChange }: { account: ServiceAccount; onChange: (account: ServiceAccount) => void }) {
  const me = useMe()
  const queries = useQueryClient()
  const navigate = useNavigate()
  const [changing, setChanging] = useState(false)
  if (!me.can('admin')) return null
  const params = { path: { id: account.name } }
  const drop = async () => {
    showRevocation(await remove('/api/v1/accounts/{id}', { params }))
    void queries.invalidateQueries({ queryKey: ['accounts'] })
    await navigate({ to: '/accounts' })
    queries.removeQueries({ queryKey: ['account', account.name] })
  }
  const block = async (reason: string) => {
    const disabled = await post('/api/v1/accounts/{id}/disable', { params, body: { reason } })
    showRevocation(disabled)
    onChange(disabled)
  }
  const disable = () => confirm({ title: `Disable ${account.name}?`, effect: 'Requests from this account are rejected until you enable it again. The error message includes the reason you enter. Its runs that have not begun to make changes are withdrawn.', verb: 'Disable', danger: true, run: block })
  const enable = () => confirm({ title: `Enable ${account.name}?`, effect: 'The account’s tokens will work again.', verb: 'Enable', needsReason: false, run: async () => onChange(await post('/api/v1/accounts/{id}/enable', { params })) })
  const removalEffect = (
    <Dependents collection="accounts" id={account.name}>
      The account’s tokens stop working immediately. Its runs that have not begun to make changes are withdrawn. Its audit log entries are kept.
    </Dependents>
  )
  return (
    <div className="row wrap">
      {!isAuditAccount(account) && (
        <button type="button" className="button" onClick={() => setChanging(true)}>
          Edit
        </button>
      )}
      <button type="button" className="button" onClick={account.enabled ? disable : enable}>
        {account.enabled ? 'Disable' : 'Enable'}
      </button>
      <button
        type="button"
        className="button danger"
        onClick={() => confirm({ title: `Remove ${account.name}?`, effect: removalEffect, verb: 'Remove', danger: true, needsReason: false, run: drop })}
      >
        Remove
      </button>
      {changing && (
        <AccountForm
          account={account}
          onClose={() => setChanging(false)}
          onDone={(changed) => {
            setChanging(false)
            onChange(changed)
          }}
        />
      )}
    </div>
  )
}

function Facts({ account }: { account: ServiceAccount }) {
  return (
    <dl className="facts">
      {account.description && (
        <>
          <dt>Description</dt>
          <dd>
            <Visible>{account.description}</Visible>
          </dd>
        </>
      )}
      <dt>Owner</dt>
      <dd>
        <UserText>{account.owner}</UserText>
        {account.team && (
          <span className="muted">
            , team <UserText>{account.team}</UserText>
          </span>
        )}
      </dd>
      <dt>Permissions</dt>
      <dd>{isAuditAccount(account) ? 'Read everything that an auditor can' : permissions[roleOf(account)]}</dd>
      {!isAuditAccount(account) && <RunFacts account={account} />}
      <dt>Expires</dt>
      <dd>{account.expires_at?.slice(0, 10) ?? 'never'}</dd>
      <dt>Updated</dt>
      <dd>
        <Ago at={account.updated_at} /> by <PersonName subject={account.updated_by} />
      </dd>
    </dl>
  )
}

function RunFacts({ account }: { account: ServiceAccount }) {
  const subject = `account:${account.name}`
  return (
    <>
      <dt>Runbooks</dt>
      <dd className={account.runbooks.length > 0 ? 'mono' : ''}>{account.runbooks.join(', ') || 'all'}</dd>
      <dt>Environments</dt>
      <dd>{account.environments.join(', ') || 'all'}</dd>
      <dt>Runs in last 24h</dt>
      <dd>
        {startsOf(account)}
        {account.starts_per_host_per_day !== null && <span className="muted">, at most {account.starts_per_host_per_day} per host</span>}
        {account.reads_per_day && <span className="muted">, and up to {account.reads_per_day} reads</span>}
      </dd>
      <dt>Runs</dt>
      <dd>
        <Link to="/executions" search={{ by: subject }}>
          View runs started by this account
        </Link>
      </dd>
    </>
  )
}
