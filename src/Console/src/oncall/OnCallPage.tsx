import { stamp, zone } from '../audit/entries'
import { Command } from '../design/Command'
import { Note, Wrong } from '../design/Mark'
import { Panel } from '../design/Panel'
import { Ago } from '../design/Time'
import { People } from '../workspace/People'
import { UserText } from '../workspace/UserText'
import { useOnCall } from './useOnCall'

const example = `[{"name": "payments", "tenant": "TENANT", "rotation": ["ann", "bob"], "start": "2026-12-21T09:00", "zone": "Europe/Berlin"}]`

export function OnCallPage() {
  const { data: schedules, error } = useOnCall()
  return (
    <div className="page narrow-page">
      <h1>On call</h1>
      <p className="muted">The policy can require approval from the on-call engineer, or let them make emergency changes without approval.</p>
      <Panel title="Schedules" tools={<span className="small muted">Times are in {zone}</span>}>
        <Wrong className="inside">{error?.message}</Wrong>
        {schedules?.length === 0 && (
          <div className="inside stack">
            <p>
              No on-call schedules are configured. Define rotations or PagerDuty schedules in a JSON file, and set <code>CAVRA_ON_CALL__SCHEDULES</code> on the server to the file’s path:
            </p>
            <Command command={example} />
          </div>
        )}
        <ul className="item-list">
          {schedules?.map(({ schedule, people, until, read_at, problem }) => (
            <li key={schedule} data-schedule={schedule}>
              <strong className="item-state">{schedule}</strong>
              <div className="item-text stack tight">
                <div>{people.length > 0 ? <People names={people} /> : <span className="tone-bad">Nobody is on call</span>}</div>
                {problem && (
                  <Note tone="wait" icon="waiting">
                    This schedule may be out of date (last updated: <Ago at={read_at} />): <UserText>{problem}</UserText>
                  </Note>
                )}
              </div>
              {until && <span className="muted">until {stamp(until).slice(0, -3)}</span>}
            </li>
          ))}
        </ul>
      </Panel>
    </div>
  )
}
