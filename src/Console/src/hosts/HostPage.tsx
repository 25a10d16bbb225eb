import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import { getRouteApi, Link, useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { get, post, remove } from '../api/request'
import { useMe } from '../api/session'
import type { Host } from '../api/shapes'
import { Environment, Note, WrongNote } from '../design/Mark'
import { Ago } from '../design/Time'
import { confirm } from '../shell/confirm'
import { ThingPage } from '../shell/ThingPage'
import { UserText } from '../workspace/UserText'
import { ConnectionTest } from './ConnectionTest'
import { HostAccess } from './HostAccess'
import { HostForm } from './HostForm'
import { HostHistory } from './HostHistory'
import { HostKeyDialog } from './HostKeyDialog'
import { HostRunbooks } from './HostRunbooks'
import { Labels, Warnings } from './HostsPage'
import './hosts.css'

const route = getRouteApi('/hosts/$name')

/** One host: how it is reached, and what it is known by. */
export function HostPage() {
  const { name } = route.useParams()
  const params = { path: { id: name } }
  const found = useQuery({ queryKey: ['host', name], queryFn: ({ signal }) => get('/api/v1/hosts/{id}', { params, signal }) })
  const me = useMe()
  const queries = useQueryClient()
  const navigate = useNavigate()
  const [changing, setChanging] = useState(false)
  const [scanning, setScanning] = useState(false)
  const test = useMutation({ mutationFn: () => post('/api/v1/hosts/{id}/test', { params, body: {} }) })
  const drop = async () => {
    await remove('/api/v1/hosts/{id}', { params })
    void queries.invalidateQueries({ queryKey: ['hosts'] })
    await navigate({ to: '/hosts' })
    queries.removeQueries({ queryKey: ['host', name] })
  }
  return (
    <ThingPage
      name={name}
      found={found}
      up={<Link to="/hosts">Hosts</Link>}
      marks={(host) => (
        <>
          <Environment name={host.environment} />
          <Warnings host={host} />
        </>
      )}
      actions={(host) => (
        <>
          {(me.can('operator') || me.can('admin')) && host.host_keys.length > 0 && (
            <button type="button" className="button" disabled={test.isPending} onClick={() => test.mutate()}>
              Test connection
            </button>
          )}
          {me.can('admin') && (
            <div className="row">
              <button type="button" className={host.host_keys.length > 0 ? 'button' : 'button primary'} onClick={() => setScanning(true)}>
                Fetch host keys
              </button>
              <button type="button" className="button" onClick={() => setChanging(true)}>
                Edit
              </button>
              <button
                type="button"
                className="button danger"
                onClick={() => confirm({ title: `Remove ${name}?`, effect: 'New runs can no longer select this host. Nothing changes on the machine itself.', verb: 'Remove', danger: true, needsReason: false, run: drop })}
              >
                Remove
              </button>
            </div>
          )}
        </>
      )}
    >
      {(host) => (
        <>
          {host.host_keys.length === 0 && (
            <Note tone="wait" icon="waiting">
              Steps cannot connect to this host until an admin fetches and confirms its SSH host keys.
            </Note>
          )}
          <WrongNote>{test.error?.message}</WrongNote>
          {test.data && test.data.ticket_id === `TEST-${name}` && <ConnectionTest started={test.data} />}
          {scanning && <HostKeyDialog host={host} onClose={() => setScanning(false)} />}
          <section className="panel" aria-label="Details">
            <div className="inside">
              <Facts host={host} />
            </div>
          </section>
          <HostHistory name={host.name} />
          <HostAccess host={host} />
          <HostRunbooks host={host} />
          {changing && <HostForm host={host} onClose={() => setChanging(false)} onDone={() => setChanging(false)} />}
        </>
      )}
    </ThingPage>
  )
}

function Facts({ host }: { host: Host }) {
  return (
    <dl className="facts">
      <dt>Address</dt>
      <dd className="mono">
        {host.user}@{host.address}, port {host.port}
      </dd>
      {host.jump_host && (
        <>
          <dt>Jump host</dt>
          <dd>
            <Link to="/hosts/$name" params={{ name: host.jump_host }}>
              {host.jump_host}
            </Link>
          </dd>
        </>
      )}
      <dt>SSH key</dt>
      {host.certificate ? (
        <dd>one certificate per step{host.login_from && `, accepted only from ${host.login_from}`}</dd>
      ) : (
        <dd className={host.key_credential ? 'mono' : 'muted'}>{host.key_credential ? <Link to="/credentials" search={{ id: host.key_credential }}>{host.key_credential}</Link> : 'none (steps cannot log in)'}</dd>
      )}
      {host.key_exchange && (
        <>
          <dt>Key exchange</dt>
          <dd className="mono">{host.key_exchange.replaceAll(',', ', ')}</dd>
        </>
      )}
      <dt>Login profile</dt>
      <dd>{host.login_profile ? 'loaded' : 'not loaded'}</dd>
      <dt>Privilege escalation</dt>
      <dd>
        {host.become_method}
        {host.become_credential && (
          <>
            , password in <span className="mono">{host.become_credential}</span>
          </>
        )}
      </dd>
      <dt>Host keys</dt>
      <dd className="mono">
        {(host.host_key_fingerprints ?? []).map((f, n) => (
          <div key={f}>
            {f} <span className="faint">{host.host_keys[n]?.split(' ')[0]}</span>
          </div>
        ))}
        {(host.host_keys ?? []).length === 0 && 'none'}
      </dd>
      <dt>Labels</dt>
      <dd>{Object.keys(host.labels ?? {}).length > 0 ? <Labels host={host} /> : <span className="muted">none</span>}</dd>
      <dt>Origin</dt>
      <dd>
        {host.source ? <UserText>{host.source}</UserText> : 'added manually'}
        {host.missing_since && (
          <span className="tone-wait">
            , removed from that inventory <Ago at={host.missing_since} />
          </span>
        )}
      </dd>
      <dt>Updated</dt>
      <dd>
        <Ago at={host.updated_at} /> by <UserText>{host.updated_by}</UserText>
      </dd>
    </dl>
  )
}
