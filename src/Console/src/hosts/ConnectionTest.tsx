import { Link } from '@tanstack/react-router'
import { useQuery } from '@tanstack/react-query'
import { live } from '../api/queries'
import { get } from '../api/request'
import type { Session } from '../api/shapes'
import { Note } from '../design/Mark'
import { plain } from '../design/states'
import { UserText } from '../workspace/UserText'

function Outcome({ run }: { run: Session }) {
  const step = run.steps[0]
  const link = (
    <Link to="/executions/$id" params={{ id: String(run.session_id) }}>
      Open run {run.session_id}
    </Link>
  )
  if (run.state === 'completed') return <Note tone="ok" icon="completed">Connection successful. A worker logged in and ran a command. {link}</Note>
  if (run.state === 'waiting_for_approval') return <Note tone="wait" icon="waiting">The connection test is waiting for approval, which is required by the {run.environment} policy. {link}</Note>
  if (run.state === 'queued') return <Note icon="queued">The connection test is waiting for a worker. {link}</Note>
  if (live(run) && run.state !== 'paused') return <Note tone="run" icon="running">Testing the connection…</Note>
  return (
    <Note tone="bad" icon="failed">
      Connection test failed: <UserText>{step?.hosts?.[0]?.detail ?? step?.detail ?? plain(run.reason ?? run.state)}</UserText> {link}
    </Note>
  )
}

/** Follows the run that tests the connection to a host. */
export function ConnectionTest({ started }: { started: Session }) {
  const id = started.session_id
  const run = useQuery({ queryKey: ['host-test', id], queryFn: ({ signal }) => get('/api/v1/executions/{id}', { params: { path: { id } }, signal }) }).data
  return (
    <div role="status">
      <Outcome run={run ?? started} />
    </div>
  )
}
