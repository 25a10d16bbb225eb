import { getRouteApi, Link } from '@tanstack/react-router'
import { usePages } from '../api/pages'
import { get } from '../api/request'
import { useMe } from '../api/session'
import type { ServiceAccount } from '../api/wire'
import { Chip, Empty } from '../design/Mark'
import { type Column, Table } from '../design/Table'
import { useNow } from '../design/Time'
import { Add, ListPage } from '../shell/ListPage'
import { UserText } from '../workspace/UserText'
import { AccountForm } from './AccountForm'
import { AccountView } from './AccountView'
import { AgentStop, StoppedAgents } from './AgentStop'
import { isLive, startsOf } from './fields'
import './accounts.css'

const route = getRouteApi('/accounts')

/** Identities of programs and AI agents; with a name in the address, one of them. */
export function AccountsPage() {
  const { name } = route.useSearch()
  return name ? <AccountView key={name} name={name} /> : <List />
}

function List() {
  const me = useMe()
  const navigate = route.useNavigate()
  const accounts = usePages(['accounts'], (cursor, signal) => get('/api/v1/accounts', { params: { query: { limit: 100, cursor } }, signal }))
  return (
    <ListPage
      title="Service accounts"
      list={accounts}
      tools={
        me.can('admin') && (
          <div className="row wrap">
            <AgentStop />
            <Add text="Add service account" form={(close) => <AccountForm onClose={close} onDone={(account) => void navigate({ search: { name: account.name } })} />} />
          </div>
        )
      }
      above={
        <>
          <p className="muted">Automation and AI agents use service accounts to start runs. Each account has its own limits, follows the same policy as users, and cannot approve steps.</p>
          <StoppedAgents />
        </>
      }
      table={(items) => <Table kind="account" id={(a) => a.name} rows={items} columns={columns} className="rows accounts-table" />}
      empty={
        <Empty icon="accounts" title="No service accounts">
          <p>{me.can('admin') ? 'Add an account for each script, pipeline or AI agent, then create a token for it.' : 'Ask an admin to add one.'}</p>
        </Empty>
      }
    />
  )
}

const all = <span className="muted">all</span>

const columns: Column<ServiceAccount>[] = [
  {
    name: 'Name',
    cell: (a) => (
      <>
        <Link to="/accounts" search={{ name: a.name }} data-row className="row-link">
          {a.name}
        </Link>
        <Kind account={a} />
        <State account={a} />
      </>
    ),
  },
  { name: 'Owner', className: 'desk', cell: (a) => <UserText>{a.owner}</UserText> },
  { name: 'Runbooks', className: 'wide', look: 'mono small', cell: (a) => a.runbooks.join(', ') || all },
  { name: 'Environments', className: 'wide', cell: (a) => a.environments.join(', ') || all },
  { name: 'Runs (24h)', cell: startsOf },
]

export function Kind({ account }: { account: ServiceAccount }) {
  return account.kind === 'agent' ? <Chip tone="run">AI agent</Chip> : <Chip>automation</Chip>
}

/** Why it can start nothing, if it cannot. */
export function State({ account }: { account: ServiceAccount }) {
  const now = useNow()
  if (!account.enabled)
    return (
      <Chip tone="bad" icon="paused" title={account.disabled_reason ?? undefined}>
        disabled
      </Chip>
    )
  if (account.expires_at && Date.parse(account.expires_at) <= now)
    return (
      <Chip tone="wait" icon="clock">
        expired
      </Chip>
    )
  return account.tokens.some((t) => isLive(t, now)) ? null : (
    <Chip tone="wait" icon="waiting" title="This account needs a token to make requests">
      no token
    </Chip>
  )
}
