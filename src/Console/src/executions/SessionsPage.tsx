import { getRouteApi, Link, useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { useSessions } from '../api/queries'
import { useMe } from '../api/session'
import type { Session } from '../api/shapes'
import { Icon } from '../design/Icon'
import { KeepEnd } from '../design/KeepEnd'
import { Empty, Environment } from '../design/Mark'
import { Ago } from '../design/Time'
import { NotifyMe } from '../following/NotifyMe'
import { ListPage } from '../shell/ListPage'
import { RunTargets } from '../targets/RunTargets'
import { Asker } from '../workspace/Asker'
import { timesOf } from '../workspace/times'
import { Took } from '../workspace/Took'
import { UserText } from '../workspace/UserText'
import { Facets, StateCounts } from './Facets'
import { queryOf } from './filters'
import { LastWords } from './LastWords'
import { Progress } from './Progress'
import { formatRunbook } from './runbookName'
import { TimeRange } from './TimeRange'
import { RunState } from './RunState'
import { formatRunName, formatRunTitle } from './profiles'
import './sessions.css'

const route = getRouteApi('/executions')

/** Sessions, newest first. What is chosen stands in the address, so a filter can be kept as a bookmark and sent to others. */
export function SessionsPage() {
  const filter = route.useSearch()
  const me = useMe()
  const query = queryOf(filter, me.subject)
  const sessions = useSessions({ ...query, state: filter.state })
  const isFiltered = Object.values(query).some((v) => v !== undefined) || filter.state !== undefined
  const isDefault = Object.values(filter).every((v) => v === undefined)
  const emptyTitle = isFiltered ? 'No runs match these filters' : 'No runs yet'
  return (
    <ListPage
      title="Runs"
      list={sessions}
      more="Show older runs"
      tools={
        <>
          <NotifyMe />
          {me.can('operator') && (
            <Link to="/executions/new" className="button primary">
              <Icon name="plus" /> Start a run
            </Link>
          )}
        </>
      }
      above={
        <>
          <StateCounts query={query} />
          <Facets />
          <TimeRange query={query} state={filter.state} />
        </>
      }
      table={(items) => <Runs sessions={items} />}
      empty={
        <Empty icon="sessions" title={sessions.hasNextPage ? 'No recent runs match these filters' : isDefault ? 'No changes yet' : emptyTitle}>
          {isFiltered ? (
            <Link to="/executions" search={{ show: 'all' }} className="button">
              Show all
            </Link>
          ) : (
            <p>A run executes one runbook for one ticket. You review the plan first, and nothing runs until you confirm.</p>
          )}
        </Empty>
      }
    />
  )
}

function Runs({ sessions }: { sessions: Session[] }) {
  const navigate = useNavigate()
  const [pressed, setPressed] = useState<number>()
  return (
    <div className="table-frame">
      <table className="table rows runs">
        <thead>
          <tr>
            <th scope="col" className="state">
              State
            </th>
            <th scope="col">Run</th>
            <th scope="col" className="target roomy">
              Target
            </th>
            <th scope="col" className="steps-done roomy">
              Progress
            </th>
            <th scope="col" className="asker desk">
              Started by
            </th>
            <th scope="col" className="number started desk">
              Started
            </th>
            <th scope="col" className="number took desk">
              Duration
            </th>
          </tr>
        </thead>
        <tbody>
          {sessions.map((s) => (
            // The link is the control; a click anywhere in the row is a convenience, unless it selected text.
            <tr
              key={s.session_id}
              data-session={s.session_id}
              onMouseDown={(e) => setPressed(e.clientX)}
              onClick={(e) => {
                if (e.clientX !== pressed || (e.target as HTMLElement).closest('a')) return
                void navigate({ to: '/executions/$id', params: { id: String(s.session_id) } })
              }}
            >
              <td>
                <RunState run={s} />
              </td>
              <td>
                <Run session={s} />
              </td>
              <td className="roomy">
                <div className="two-lines">
                  <Environment name={s.environment} /> <RunTargets run={s} />
                </div>
              </td>
              <td className="roomy">
                {s.progress && <Progress progress={s.progress} />}
              </td>
              <td className="desk">
                <div className="two-lines" title={s.requested_by}>
                  <Asker session={s} />
                </div>
              </td>
              <td className="number desk">
                <Ago at={s.created_at} />
              </td>
              <td className="number desk">
                <Took session={s} brief />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

/** What ran, and for a failure where and why. On narrow screens also what has no column there. */
function Run({ session }: { session: Session }) {
  return (
    <>
      <div className="run-name">
        <Link to="/executions/$id" params={{ id: String(session.session_id) }} data-row className="row-link" aria-label={formatRunName(session)}>
          <KeepEnd>{formatRunName(session)}</KeepEnd>
        </Link>{' '}
        <span className="run-title" title={session.title ?? undefined}>
          <UserText>{formatRunTitle(session)}</UserText>
        </span>
      </div>
      <div className="faint small">
        #{session.session_id} · {formatRunbook(session)}
        <span className="folded">
          {' · '}
          <span className={session.environment === 'prod' ? 'tone-bad' : ''}>{session.environment}</span>
          {session.targets && <> · <RunTargets run={session} /></>}
        </span>
      </div>
      <div className="telephone faint small">
        <Ago at={session.created_at} /> by <Asker session={session} />
        {timesOf(session, 0).took !== undefined && (
          <>
            , took <Took session={session} brief />
          </>
        )}
      </div>
      {(session.state === 'failed' || session.failure) && <LastWords session={session} />}
    </>
  )
}
