import type { BodyOf, Problem } from '../api/request'
import type { Schedule } from '../api/wire'
import { type FormProblems, problemsOf as atFields } from '../design/problems'
import { toRequestFields } from '../executions/profiles'

/** A schedule as it is typed; its inputs stand beside it, for their names come from the runbook. */
export interface ScheduleFields {
  name: string
  runbook_id: string
  ticket_id: string
  environment_profile: string
  validation_mode: string
  reason: string
  rule: 'cron' | 'every'
  cron: string
  cron_days: string
  every: string
  time_zone: string
  quiet: string
  jitter: string
  catch_up: string
  max_lateness: string
  only_reads: string
}

const ownZone = () => {
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone
  return zone.includes('/') ? zone : 'UTC'
}

export const fieldsOf = (schedule?: Schedule): ScheduleFields => ({
  name: schedule?.name ?? '',
  runbook_id: schedule?.runbook_id ?? '',
  ticket_id: schedule?.ticket_id ?? '',
  environment_profile: schedule?.environment_profile ?? '',
  validation_mode: schedule?.validation_mode ?? '',
  reason: schedule?.reason ?? '',
  rule: schedule?.every ? 'every' : 'cron',
  cron: schedule?.cron ?? '0 3 * * *',
  cron_days: schedule?.cron_days ?? '',
  every: schedule?.every ?? '1h',
  time_zone: schedule?.time_zone ?? ownZone(),
  quiet: (schedule?.quiet ?? []).join('\n'),
  jitter: schedule?.jitter ?? '',
  catch_up: schedule?.catch_up ?? 'skip',
  max_lateness: schedule?.max_lateness ?? '',
  only_reads: schedule?.only_reads ? 'yes' : '',
})

const given = (text: string) => text.trim() || undefined

/** The fields of the request; what is empty is left to its default. */
export function bodyOf(fields: ScheduleFields, inputs: Record<string, unknown>): BodyOf<'put', '/api/v1/schedules/{id}'> {
  return {
    runbook_id: fields.runbook_id.trim(),
    ticket_id: given(fields.ticket_id),
    ...toRequestFields(fields.environment_profile),
    validation_mode: given(fields.validation_mode),
    reason: given(fields.reason),
    inputs,
    [fields.rule]: fields[fields.rule].trim(),
    cron_days: fields.rule === 'cron' ? given(fields.cron_days) : undefined,
    time_zone: given(fields.time_zone),
    quiet: fields.quiet
      .split('\n')
      .map((line) => line.trim())
      .filter((line) => line !== ''),
    jitter: given(fields.jitter),
    catch_up: fields.catch_up,
    only_reads: fields.only_reads === 'yes' || undefined,
    max_lateness: fields.catch_up === 'once' ? given(fields.max_lateness) : undefined,
  }
}

/** What the API said, at the fields that it is about. A rule that is missing is said at the one that is shown. */
export const problemsOf = (problem: Problem | undefined, fields: ScheduleFields): FormProblems<ScheduleFields> =>
  atFields(problem, fields, { ofName: (name) => (name === 'cron' && fields.rule === 'every' ? 'every' : name.replace(/^inputs\./, '')) })
