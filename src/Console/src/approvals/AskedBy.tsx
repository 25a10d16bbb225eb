import type { ApprovalItem } from '../api/shapes'
import type { SessionSource } from '../api/wire'
import { Icon, type IconName } from '../design/Icon'
import { Note } from '../design/Mark'
import { Ago } from '../design/Time'
import { isForPerson } from '../workspace/origin'
import { Purpose } from '../workspace/Purpose'
import { UserText } from '../workspace/UserText'

const sources: Record<SessionSource, { word: string; icon: IconName }> = {
  person: { word: '', icon: 'person' },
  account: { word: 'Service account', icon: 'accounts' },
  agent: { word: 'AI agent', icon: 'accounts' },
  schedule: { word: 'Schedule', icon: 'schedules' },
  hook: { word: 'Webhook', icon: 'hooks' },
}

/** Who or what wants this to run, and why, in their own words. */
export function AskedBy({ item }: { item: ApprovalItem }) {
  const owner = isForPerson(item) ? item.requested_by : item.requested_by_owner
  const source = sources[item.origin?.source ?? 'person']
  return (
    <div className="asked-by">
      <Icon name={source.icon} size={15} />
      <div className="grow">
        {source.word && <span className="muted">{source.word} </span>}
        <strong title={item.requested_by}>
          <bdi>
            <UserText>{item.origin?.name ?? item.requested_by}</UserText>
          </bdi>
        </strong>
        {owner && <span className="muted"> for <UserText>{owner}</UserText></span>}{' '}
        <span className="muted">
          requested approval <Ago at={item.requested_at} />
        </span>
        {item.requester_problem && (
          <Note tone="bad" icon="failed">
            <UserText>{item.requester_problem}</UserText>
          </Note>
        )}
        {item.origin?.reason && (
          <blockquote dir="auto">
            <UserText>{item.origin.reason}</UserText>
          </blockquote>
        )}
        <Purpose origin={item.origin} />
      </div>
    </div>
  )
}
