import { Link } from '@tanstack/react-router'
import type { Schedule, ScheduleRun } from '../api/wire'
import { Chip, Mark } from '../design/Mark'
import { lookOf, plain, sessionLooks } from '../design/states'

const skipReasons: Record<string, string> = { overlap: 'previous run active', late: 'too late' }

/** What came of a date: the run as it stands now, or why there was none. */
export function Result({ run }: { run: ScheduleRun }) {
  const id = run.session_id
  if (run.outcome === 'started' && id !== null)
    return (
      <Link to="/executions/$id" params={{ id: String(id) }}>
        {run.state ? <Mark look={lookOf(sessionLooks, run.state)} /> : `Run ${id}`}
      </Link>
    )
  return (
    <Chip tone={run.outcome === 'refused' ? 'bad' : 'calm'} icon={run.outcome === 'refused' ? 'failed' : 'skipped'} title={run.detail ?? ''}>
      {run.outcome === 'refused' ? 'Denied' : `Skipped: ${skipReasons[run.code ?? ''] ?? plain(run.code ?? '')}`}
    </Chip>
  )
}

/** Why a schedule needs a look, if it does. */
export function Standing({ schedule }: { schedule: Schedule }) {
  return (
    <>
      {schedule.blocked && (
        <Chip tone="bad" icon="failed" title={`${schedule.blocked.reason} ${schedule.blocked.remedy}`}>
          blocked
        </Chip>
      )}
      {schedule.paused && (
        <Chip tone="wait" icon="waiting" title={`${schedule.paused.by}: ${schedule.paused.reason}`}>
          paused
        </Chip>
      )}
      {schedule.refused_in_a_row > 0 && (
        <Chip tone="bad" icon="failed" title="Consecutive scheduled runs that were denied">
          {schedule.refused_in_a_row === 1 ? 'last run denied' : `last ${schedule.refused_in_a_row} runs denied`}
        </Chip>
      )}
    </>
  )
}

const daysOf = (schedule: Schedule): string => (schedule.cron_days === 'both' ? ' (both day fields must match)' : '')

export const ruleOf = (schedule: Schedule): string =>
  schedule.every ? `every ${schedule.every}` : `${schedule.cron ?? ''}${daysOf(schedule)} ${schedule.time_zone}`
