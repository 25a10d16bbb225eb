import { useQuery, useQueryClient } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { get, post } from '../api/request'
import { useMe } from '../api/session'
import type { NotificationConnectorView } from '../api/wire'
import { Command } from '../design/Command'
import { Chip, Note, Wrong } from '../design/Mark'
import { Panel } from '../design/Panel'
import { Ago } from '../design/Time'
import { NoticeChoices } from '../following/NotifyMe'
import { confirm } from '../shell/confirm'
import { Deliveries } from './Deliveries'

const example = `{"Connectors": {
  "chat": {"type": "slack", "url_env": "SLACK_WEBHOOK_URL", "events": ["approval.requested", "session.failed"]}}}`

const testEffects: Record<string, string> = {
  pagerduty: 'This opens a PagerDuty incident and may page the on-call engineer. Resolve the incident in PagerDuty afterward.',
  jira: 'This creates a Jira issue.',
  servicenow: 'This creates a ServiceNow incident.',
}

/** Shows whether notifications reach people: the configured connectors, their deliveries, and this browser's own notifications. */
export function NotificationsPage() {
  const isAdmin = useMe().can('admin')
  return (
    <div className="page">
      <h1>Notifications</h1>
      {isAdmin ? (
        <>
          <Connectors />
          <Deliveries />
        </>
      ) : (
        <Note>You need the admin role to view chat, email and paging notifications.</Note>
      )}
      <Panel title="In this browser">
        <div className="inside stack tight">
          <NoticeChoices />
        </div>
      </Panel>
    </div>
  )
}

function Connectors() {
  const { data, error } = useQuery({
    queryKey: ['notifications', 'connectors'],
    queryFn: ({ signal }) => get('/api/v1/notification-connectors', { signal }),
    // Delivery results produce no change notification.
    refetchInterval: ({ state }) => (state.data?.items.some((connector) => connector.pending > 0) ? 2000 : 30_000),
  })
  return (
    <Panel title="Connectors" tools={<span className="small muted">Defined in the server’s configuration file</span>}>
      <Wrong className="inside">{error?.message}</Wrong>
      {data?.items.length === 0 && (
        <div className="inside stack">
          <Note tone="wait" icon="waiting">
            No connectors are configured, so approvers see requests only in the CLI and on the <Link to="/approvals">Approvals</Link> page.
          </Note>
          <p>To send notifications through Slack, Teams, PagerDuty, email or a webhook, add a connector to the server’s configuration file and restart the server:</p>
          <Command command={example} />
        </div>
      )}
      <ul className="item-list">{data?.items.map((connector) => <Connector key={connector.name} connector={connector} />)}</ul>
    </Panel>
  )
}

function Connector({ connector }: { connector: NotificationConnectorView }) {
  const queries = useQueryClient()
  const { name, type, host, events, failed, pending, untestable_reason: untestable } = connector
  const confirmTest = () =>
    confirm({
      title: `Send a test notification to ${name}?`,
      effect: `${testEffects[type] ?? `This sends one message to ${host}.`} The result appears under Deliveries.`,
      verb: 'Send test',
      needsReason: false,
      run: async () => {
        await post('/api/v1/notification-connectors/{id}/test', { params: { path: { id: name } }, body: {} })
        await queries.invalidateQueries({ queryKey: ['notifications'] })
      },
    })
  return (
    <li data-connector={name}>
      <div className="item-text">
        <strong>{name}</strong> <span className="muted">{type}, {host}</span>
        <div className="small muted">{untestable ?? (events.length > 6 ? `${events.length} event types` : events.join(', '))}</div>
      </div>
      {failed > 0 && <Chip tone="bad" icon="failed">{failed} failed</Chip>}
      {pending > 0 && <Chip tone="wait" icon="queued">{pending} pending</Chip>}
      <span className="small faint">{connector.last_delivered_at ? <>Last delivered <Ago at={connector.last_delivered_at} /></> : failed > 0 ? 'No recent successful deliveries' : 'No recent deliveries'}</span>
      {!untestable && (
        <button type="button" className="button small" onClick={confirmTest}>
          Send test
        </button>
      )}
    </li>
  )
}
