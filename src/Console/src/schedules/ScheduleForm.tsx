import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { useRunbook } from '../api/queries'
import { Problem, put } from '../api/request'
import type { Schedule } from '../api/wire'
import { useDraft, useDraftState, useDraftTexts } from '../design/drafts'
import { Field, FormDialog, FormSection } from '../design/Form'
import { sentence } from '../design/states'
import { Inputs, valuesOf } from '../executions/Inputs'
import { listChoices, toChoice } from '../executions/profiles'
import { RunbookChoice } from '../executions/RunbookChoice'
import { useDefaultEnvironment } from '../executions/useInferredEnvironment'
import { listPublicNames } from '../executions/values'
import { Coming } from './Coming'
import { bodyOf, fieldsOf, problemsOf, type ScheduleFields } from './fields'
import '../executions/sessions.css'

interface Entry {
  name: keyof ScheduleFields
  label: string
  hint?: string
  choices?: readonly (readonly [value: string, text: string])[]
  lines?: boolean
  isRequired?: boolean
}

const rule: Entry = { name: 'rule', label: 'Schedule type', choices: [['cron', 'Cron'], ['every', 'Fixed interval']] }
const cron: Entry = { name: 'cron', label: 'Cron expression', hint: 'Minute, hour, day of month, month, day of week' }
const days: Entry = {
  name: 'cron_days',
  label: 'Day of month and day of week',
  choices: [['either', 'Match either (as in crontab)'], ['both', 'Match both']],
}
const every: Entry = { name: 'every', label: 'Interval', hint: 'For example, 15m, 6h or 1d (minimum: 1m)' }
const about: readonly Entry[] = [
  { name: 'time_zone', label: 'Time zone', hint: 'For example, Europe/Berlin' },
  { name: 'quiet', label: 'Quiet hours (optional)', hint: 'One period per line, e.g. sat-sun, mon-fri 09:00-17:00 or 2026-12-24..2027-01-02', lines: true },
  { name: 'jitter', label: 'Jitter (optional)', hint: 'Maximum random delay before each run, e.g. 10m. Use it to keep scheduled runs from all starting at once.' },
  { name: 'catch_up', label: 'Missed runs (while the server was down)', choices: [['skip', 'Skip them'], ['once', 'Start one catch-up run']] },
]
const lateness: Entry = { name: 'max_lateness', label: 'Max catch-up delay (optional)', hint: 'Default: 1d' }
const optionalTicket: Entry = { name: 'ticket_id', label: 'Ticket (optional)', hint: 'Default: SCHEDULE- followed by the schedule name' }
const requiredTicket: Entry = { name: 'ticket_id', label: 'Ticket', hint: 'Without a ticket, the policy denies these runs', isRequired: true }
const run: readonly Entry[] = [
  { name: 'only_reads', label: 'Steps to run', choices: [['', 'All steps'], ['yes', 'Read-only steps (to check that the runbook still works)']] },
  { name: 'validation_mode', label: 'Approval mode', choices: [['', 'Policy default'], ...['per_step', 'per_phase', 'critical_only', 'final_only'].map((m) => [m, sentence(m)] as const)] },
  { name: 'reason', label: 'Reason (optional)', hint: 'Shown to approvers' },
]

/** Adds a schedule, or changes the one that is given. Its dates are shown while it is filled in; what is wrong is said at its field. */
export function ScheduleForm({ schedule: current, onClose, onDone }: { schedule?: Schedule; onClose: () => void; onDone: (saved: Schedule) => void }) {
  const queries = useQueryClient()
  const draft = useDraft(`schedule/${current?.name ?? ''}`, current)
  const schedule = draft.opened
  const [fields, setFields] = useDraftState(draft, 'fields', () => fieldsOf(schedule))
  const [refused, setRefused] = useState<Problem>()
  const [previewed, setPreviewed] = useState<Problem>()
  const [needsTicket, setNeedsTicket] = useState(false)
  const stored = useRunbook(fields.runbook_id || undefined)
  const runbook = stored.data?.runbook
  const inputs = runbook?.inputs ?? []
  const storedInputs = Object.entries(schedule?.inputs ?? {}).map(([name, value]) => [name, typeof value === 'string' ? value : JSON.stringify(value)] as const)
  const [typed, setTyped] = useDraftTexts(draft, 'inputs', Object.fromEntries(storedInputs), listPublicNames(inputs))
  const profiles = listChoices(runbook?.environments)
  // The API has a default profile only for a runbook with exactly one environment.
  const hasDefault = !runbook || runbook.environments?.length === 1
  const infers = !hasDefault && !fields.environment_profile
  const inferred = useDefaultEnvironment(infers ? fields.runbook_id : undefined, valuesOf(inputs, typed), profiles[0]!)
  const profile = infers ? inferred.environment : fields.environment_profile
  const choice = toChoice(profile, runbook?.environments)
  const choices = [...new Set([...(hasDefault ? [''] : []), ...profiles, choice])].map((p) => [p, p || 'Runbook default'] as const)
  const body = bodyOf({ ...fields, environment_profile: profile }, runbook ? valuesOf(inputs, typed) : (schedule?.inputs ?? {}))
  // The server lets some existing schedules keep their default ticket while their runbook stays the same.
  const lacksTicket = needsTicket && fields.runbook_id !== schedule?.runbook_id
  const wrong = problemsOf(refused ?? previewed, fields)
  const set = (name: keyof ScheduleFields, value: string) => {
    setRefused(undefined)
    setFields((f) => ({ ...f, [name]: value }))
  }
  const save = async () => {
    if (lacksTicket && !fields.ticket_id.trim()) throw new Problem(400, { errors: { ticket_id: ['is required, because these runs make changes'] } })
    const saved = await put('/api/v1/schedules/{id}', { params: { path: { id: fields.name.trim() } }, body: { ...body, version: schedule?.version ?? 0 } })
    void queries.invalidateQueries({ queryKey: ['schedules'] })
    queries.setQueryData(['schedule', saved.name], saved)
    onDone(saved)
  }
  const field = ({ name, ...entry }: Entry) => (
    <Field key={name} {...entry} mono first={name === 'name'} value={fields[name]} problem={wrong.at[name]} onChange={(value) => set(name, value)} />
  )
  return (
    <FormDialog
      draft={draft}
      wide
      title={schedule ? `Edit ${schedule.name}` : 'Add schedule'}
      verb={schedule ? 'Save' : 'Add'}
      isReady={fields.name.trim() !== '' && fields.runbook_id !== '' && !stored.isLoading && !inferred.isLoading}
      problem={wrong.other}
      save={save}
      onRefused={setRefused}
      onClose={onClose}
    >
      <FormSection title="What to run">
        {!schedule && field({ name: 'name', label: 'Name', hint: 'Letters, digits, dots and hyphens' })}
        <RunbookChoice chosen={fields.runbook_id || undefined} onChoose={(id) => set('runbook_id', id ?? '')} />
        {wrong.at.runbook_id && fields.runbook_id && <span className="wrong">{wrong.at.runbook_id}</span>}
        {fields.runbook_id && <Field label="Environment" choices={choices} value={choice} problem={wrong.at.environment_profile} onChange={(value) => set('environment_profile', value)} />}
        {field(needsTicket ? requiredTicket : optionalTicket)}
        <Inputs inputs={inputs} given={typed} onChange={setTyped} />
      </FormSection>
      <FormSection title="When to run it">
        {field(rule)}
        {field(fields.rule === 'cron' ? cron : every)}
        {fields.rule === 'cron' && fields.cron_days !== '' && field(days)}
        {field(about[0]!)}
        <Coming name={fields.name.trim()} body={body} isReady={!stored.isLoading && !inferred.isLoading} onProblem={setPreviewed} onNeedsTicket={setNeedsTicket} />
      </FormSection>
      <FormSection title="Quiet hours, missed runs and approvals" collapsed={!schedule && [...about.slice(1), lateness, ...run].every(({ name }) => !wrong.at[name])}>
        {about.slice(1).map(field)}
        {fields.catch_up === 'once' && field(lateness)}
        {run.map(field)}
      </FormSection>
    </FormDialog>
  )
}
