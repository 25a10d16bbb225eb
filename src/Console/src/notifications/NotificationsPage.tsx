import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { get, post, remove } from '../api/request'
import { useMe } from '../api/session'
import type { NotificationConnectorView } from '../api/wire'
import { Chip, Note, Wrong } from '../design/Mark'
import { Panel } from '../design/Panel'
import { count } from '../design/text'
import { Ago } from '../design/Time'
import { NoticeChoices } from '../following/NotifyMe'
import { confirm } from '../shell/confirm'
import { Dependents } from '../targets/Dependents'
import { ChannelForm } from './ChannelForm'
import { Deliveries } from './Deliveries'
import { SlackLink } from './SlackLink'

const testEffects: Record<string, string> = {
  pagerduty: 'This opens a PagerDuty incident and may page the on-call engineer. Resolve the incident in PagerDuty afterward.',
  jira: 'This creates a Jira issue.',
  servicenow: 'This creates a ServiceNow incident.',
}

/** Shows whether notifications reach people: the channels, their deliveries, and this browser's own notifications. */
export function NotificationsPage() {
  const isAdmin = useMe().can('admin')
  const isApprover = useMe().can('approver')
  return (
    <div className="page">
      <h1>Notifications</h1>
      {isAdmin ? (
        <>
          <Channels />
          <Deliveries />
        </>
      ) : (
        <Note>You need the admin role to view chat, email and paging notifications.</Note>
      )}
      {isApprover && <SlackLink />}
      <Panel title="In this browser">
        <div className="inside stack tight">
          <NoticeChoices />
        </div>
      </Panel>
    </div>
  )
}

function Channels() {
  const [form, setForm] = useState<{ channel?: NotificationConnectorView }>()
  const [warnings, setWarnings] = useState<readonly string[]>([])
  const { data, error } = useQuery({
    queryKey: ['notifications', 'channels'],
    queryFn: ({ signal }) => get('/api/v1/notification-channels', { signal }),
    // Delivery results produce no change notification.
    refetchInterval: ({ state }) => (state.data?.items.some((channel) => channel.pending > 0) ? 2000 : 30_000),
  })
  const edit = useMutation({
    mutationFn: (id: string) => get('/api/v1/notification-channels/{id}', { params: { path: { id } } }),
    onSuccess: (channel) => setForm({ channel }),
  })
  return (
    <Panel title="Channels" tools={<button type="button" className="button small primary" onClick={() => setForm({})}>Add channel</button>}>
      <Wrong className="inside">{(error ?? edit.error)?.message}</Wrong>
      {data?.items.length === 0 && (
        <div className="inside">
          <Note tone="wait" icon="waiting">
            There are no channels, so nobody is told when a run fails, and approvers see requests only in the CLI and on the <Link to="/approvals">Approvals</Link> page.
          </Note>
        </div>
      )}
      {warnings.length > 0 && (
        <div className="inside">
          <Note tone="wait" icon="waiting">{warnings.join(' ')}</Note>
        </div>
      )}
      <ul className="item-list">{data?.items.map((channel) => <Channel key={`${channel.name} ${channel.configured}`} channel={channel} onEdit={() => edit.mutate(channel.name)} />)}</ul>
      {form && (
        <ChannelForm
          channel={form.channel}
          onClose={() => setForm(undefined)}
          onDone={(saved) => {
            setWarnings(saved.warnings)
            setForm(undefined)
          }}
        />
      )}
    </Panel>
  )
}

function describeScope({ default_events: hasDefaultEvents, events, environments, runbooks, owners, teams }: NotificationConnectorView) {
  const sends = hasDefaultEvents ? 'Events that need a person, and failures' : events.length > 6 ? `${events.length} event types` : events.join(', ')
  const filters = [['in', environments], ['for', runbooks], ['owned by', owners], ['assigned to', teams]] as const
  return [sends, ...filters.filter(([, values]) => values.length > 0).map(([label, values]) => `${label} ${values.join(', ')}`)].join(' · ')
}

function Channel({ channel, onEdit }: { channel: NotificationConnectorView; onEdit: () => void }) {
  const queries = useQueryClient()
  const { name, type, host, failed, pending, untestable_reason: untestable } = channel
  const confirmTest = () =>
    confirm({
      title: `Send a test notification to ${name}?`,
      effect: `${testEffects[type] ?? `This sends one message to ${host}.`} The result appears under Deliveries.`,
      verb: 'Send test',
      needsReason: false,
      run: async () => {
        await post('/api/v1/notification-channels/{id}/test', { params: { path: { id: name } }, body: {} })
        await queries.invalidateQueries({ queryKey: ['notifications'] })
      },
    })
  const confirmRemoval = () =>
    confirm({
      title: `Remove ${name}?`,
      effect: (
        <Dependents collection="notification-channels" id={name} relation="The only channel for">
          The channel and its secrets are deleted.{pending > 0 && ` ${count(pending, 'undelivered notification')} will be marked as failed.`}
        </Dependents>
      ),
      verb: 'Remove',
      danger: true,
      needsReason: false,
      run: async () => {
        await remove('/api/v1/notification-channels/{id}', { params: { path: { id: name } } })
        await queries.invalidateQueries({ queryKey: ['notifications'] })
        void queries.invalidateQueries({ queryKey: ['schedule'] })
      },
    })
  return (
    <li data-connector={name}>
      <div className="item-text">
        <strong>{name}</strong> <span className="muted">{type}, {host}{channel.configured && ', from the configuration file'}</span>
        <div className="small muted">{untestable ?? describeScope(channel)}</div>
      </div>
      {failed > 0 && <Chip tone="bad" icon="failed">{failed} failed</Chip>}
      {pending > 0 && <Chip tone="wait" icon="queued">{pending} pending</Chip>}
      <span className="small faint">{channel.last_delivered_at ? <>Last delivered <Ago at={channel.last_delivered_at} /></> : failed > 0 ? 'No recent successful deliveries' : 'No recent deliveries'}</span>
      {!untestable && (
        <button type="button" className="button small" onClick={confirmTest}>
          Send test
        </button>
      )}
      {!channel.configured && <button type="button" className="button small" onClick={onEdit}>Edit</button>}
      {!channel.configured && (
        <button type="button" className="button small danger" onClick={confirmRemoval}>
          Remove
        </button>
      )}
    </li>
  )
}
