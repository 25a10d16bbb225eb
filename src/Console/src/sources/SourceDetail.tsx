import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import { Link, useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { at } from '../api/base'
import { get, post, remove } from '../api/request'
import { useMe } from '../api/session'
import type { Source } from '../api/shapes'
import { Visible } from '../design/Command'
import { Copy } from '../design/Copy'
import { Note, WrongNote } from '../design/Mark'
import { count } from '../design/text'
import { Ago } from '../design/Time'
import { PersonName } from '../people/names'
import { confirm } from '../shell/confirm'
import { ThingPage } from '../shell/ThingPage'
import { Dependents } from '../targets/Dependents'
import { UserText } from '../workspace/UserText'
import { SourceForm } from './SourceForm'

/** One source: what is in force, and why a newer commit is not. */
export function SourceDetail({ name }: { name: string }) {
  const params = { path: { id: name } }
  const found = useQuery({ queryKey: ['source', name], queryFn: ({ signal }) => get('/api/v1/sources/{id}', { params, signal }) })
  const me = useMe()
  const queries = useQueryClient()
  const navigate = useNavigate()
  const [changing, setChanging] = useState(false)
  const look = useMutation({
    mutationFn: () => post('/api/v1/sources/{id}/look', { params }),
    onSuccess: (source) => queries.setQueryData(['source', name], source),
  })
  const drop = async () => {
    await remove('/api/v1/sources/{id}', { params })
    void queries.invalidateQueries({ queryKey: ['sources'] })
    await navigate({ to: '/sources', search: {} })
    queries.removeQueries({ queryKey: ['source', name] })
  }
  const askToDrop = () =>
    confirm({
      title: `Remove ${name}?`,
      effect: (
        <Dependents collection="sources" id={name} relation="The source of">
          Cavra stops syncing this repository. Its runbooks and hosts are kept, and its runbooks can be edited in the console again.
        </Dependents>
      ),
      verb: 'Remove',
      danger: true,
      needsReason: false,
      run: drop,
    })
  return (
    <ThingPage
      name={name}
      found={found}
      up={<Link to="/sources">Repositories</Link>}
      marks={() => null}
      actions={() => (
        <div className="row wrap">
          {(me.can('operator') || me.can('admin')) && (
            <button type="button" className="button" disabled={look.isPending} onClick={() => look.mutate()}>
              {look.isPending ? 'Syncing…' : 'Sync now'}
            </button>
          )}
          {me.can('admin') && (
            <>
              <button type="button" className="button" onClick={() => setChanging(true)}>
                Edit
              </button>
              <button type="button" className="button danger" onClick={askToDrop}>
                Remove
              </button>
            </>
          )}
        </div>
      )}
    >
      {(source) => (
        <>
          <WrongNote>{look.error?.message}</WrongNote>
          <SourceProblem source={source} />
          <Facts source={source} />
          {changing && <SourceForm source={source} onClose={() => setChanging(false)} onDone={() => setChanging(false)} />}
        </>
      )}
    </ThingPage>
  )
}

function SourceProblem({ source }: { source: Source }) {
  const problem = source.state?.problem
  if (!problem) return null
  return (
    <Note tone="bad" icon="failed">
      {problem.commit ? (
        <>
          Commit <span className="mono">{problem.commit.id.slice(0, 8)}</span> by <UserText>{problem.commit.author}</UserText>,
          “<UserText>{problem.commit.subject}</UserText>”, was rejected
        </>
      ) : (
        'Repository sync failed'
      )}{' '}
      <Ago at={problem.since} />. The previously synced runbooks remain active.
      <ul className="mono small">
        {problem.files.length === 0 && (
          <li>
            <Visible>{problem.detail}</Visible>
          </li>
        )}
        {problem.files.map((f) => (
          <li key={`${f.path}:${f.line}:${f.column}:${f.message}`}>
            <Visible>{`${f.path}:${f.line}:${f.column}: ${f.message}`}</Visible>
          </li>
        ))}
      </ul>
    </Note>
  )
}

function Facts({ source }: { source: Source }) {
  const push = location.origin + at(source.push_path ?? '')
  const { state } = source
  return (
    <section className="panel" aria-label="Details">
      <dl className="facts inside">
        <dt>Repository</dt>
        <dd className="mono">
          <Visible>{`${source.url} ${source.ref} ${source.path}`.trim()}</Visible>
        </dd>
        <dt>Active commit</dt>
        <dd>
          {state?.commit ? (
            <>
              <span className="mono">{state.commit.id.slice(0, 8)}</span> <UserText>{state.commit.subject}</UserText>,
              by <UserText>{state.commit.author}</UserText>, synced{' '}
              {state.taken_at && <Ago at={state.taken_at} />}: {count(state.runbooks, 'runbook')}
            </>
          ) : (
            'not synced yet'
          )}
        </dd>
        {(state?.left_out.length ?? 0) > 0 && (
          <>
            <dt>Skipped files</dt>
            <dd className="mono">
              <Visible>{state!.left_out.join(', ')}</Visible>
            </dd>
          </>
        )}
        {state?.warnings && (
          <>
            <dt>Warnings</dt>
            <dd>
              {state.warnings.map((warning) => (
                <div key={warning}>
                  <Visible>{warning}</Visible>
                </div>
              ))}
            </dd>
          </>
        )}
        {source.inventory && (
          <>
            <dt>Hosts</dt>
            <dd>
              {state?.hosts ?? 0} in <UserText>{source.inventory}</UserText>
            </dd>
          </>
        )}
        {source.policy && (
          <>
            <dt>Policy</dt>
            <dd>
              <UserText>{source.policy}</UserText>
              {state?.policy_proposal && (
                <>
                  : a change <Link to="/policy">is waiting for an admin</Link>
                </>
              )}
            </dd>
          </>
        )}
        <dt>Sync interval</dt>
        <dd>every {source.every_seconds} seconds, and whenever your Git server calls the push URL</dd>
        <dt>Push URL</dt>
        <dd className="mono">
          {push} <Copy text={push} label="Copy URL" />
        </dd>
        <dt>Signatures</dt>
        <dd>{source.signers ? 'commits must be signed by an allowed signer' : 'not required'}</dd>
        <dt>Updated</dt>
        <dd>
          <Ago at={source.updated_at} /> by <PersonName subject={source.updated_by} />
        </dd>
      </dl>
    </section>
  )
}
