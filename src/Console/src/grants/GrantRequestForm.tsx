import { useQueryClient } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useState, type ReactNode } from 'react'
import { useRunbook } from '../api/queries'
import { post, Problem } from '../api/request'
import type { HookRule, RunbookInput } from '../api/shapes'
import { useDraft, useDraftState, useDraftTexts } from '../design/drafts'
import { Field, FormDialog } from '../design/Form'
import { problemsOf } from '../design/problems'
import { listChoices } from '../executions/profiles'
import { RunbookChoice } from '../executions/RunbookChoice'
import { useDefaultEnvironment } from '../executions/useInferredEnvironment'
import { listPublicNames, valuesOf } from '../executions/values'
import { formatPeriod } from './grantText'
import '../executions/sessions.css'

/** The schedule or webhook rule that starts the runs. Without one, the form asks for a group or service account. */
export interface GrantTrigger {
  schedule?: string
  hook?: string
  rule?: HookRule
}

const day = 86_400
const toChoices = (periods: number[]) => periods.map((seconds) => [String(seconds), formatPeriod(seconds)] as const)
const lifetimes = toChoices([day, 7 * day, 30 * day, 90 * day])
const ratePeriods = toChoices([3600, day, 7 * day])
const holderKinds = [['group', 'A group'], ['account', 'A service account']] as const
const environments = [['prod', 'prod'], ['staging', 'staging'], ['dev', 'dev']] as const
const defaults = { kind: 'group', name: '', environment: '', seconds: String(30 * day), max_runs: '', per_seconds: '3600', reason: '' }

/** Requests a standing approval, and opens the request. */
export function GrantRequestForm({ trigger, onClose }: { trigger: GrantTrigger | undefined; onClose: () => void }): ReactNode {
  const navigate = useNavigate()
  const queries = useQueryClient()
  const draft = useDraft(`grant/${JSON.stringify([trigger?.schedule, trigger?.hook, trigger?.rule?.name])}`)
  const [fields, setFields] = useDraftState(draft, 'fields', defaults)
  const [runbook, setRunbook] = useDraftState(draft, 'runbook', trigger?.rule?.runbook ?? undefined)
  const [refused, setRefused] = useState<Problem>()
  const definition = useRunbook(runbook).data?.runbook
  const declared = definition?.inputs ?? []
  const [allowed, setAllowed] = useDraftTexts(draft, 'allowed', {}, listPublicNames(declared))
  const examples = Object.fromEntries(Object.entries(readAllowedValues(declared, allowed)).map(([name, values]) => [name, values[0]]))
  const infers = !trigger && !fields.environment && !!definition
  const inferred = useDefaultEnvironment(infers ? runbook : undefined, examples, listChoices(definition?.environments)[0]!)
  const environment = fields.environment || inferred.environment
  const inputs = declared.filter((input) => !trigger || JSON.stringify(trigger.rule?.inputs?.[input.name] ?? '').includes('{{'))
  const problems = problemsOf(refused, fields)
  const save = async () => {
    const holder = trigger
      ? { schedule: trigger.schedule, hook: trigger.hook, rule: trigger.rule?.name }
      : { [fields.kind]: fields.name.trim(), runbook_id: runbook, environment }
    const terms = { seconds: Number(fields.seconds), allowed_inputs: readAllowedValues(inputs, allowed), reason: fields.reason.trim() || undefined }
    const run = await post('/api/v1/grants', { body: { ...holder, ...terms, ...readRateLimit(fields) } })
    await navigate({ to: '/executions/$id', params: { id: String(run.session_id) } })
    queries.removeQueries({ queryKey: ['grant-offers'] })
  }
  const bind = (name: keyof typeof defaults) => ({
    value: fields[name],
    problem: problems.at[name],
    onChange: (value: string) => setFields({ ...fields, [name]: value }),
  })
  return (
    <FormDialog
      draft={draft}
      title="Request a standing approval"
      verb="Request"
      isReady={!!trigger || (!!runbook && fields.name.trim() !== '' && !inferred.isLoading)}
      problem={problems.other}
      save={save}
      onRefused={setRefused}
      onClose={onClose}
    >
      <p className="muted">Once another person approves the commands, these runs start without waiting.</p>
      {!trigger && (
        <>
          <RunbookChoice chosen={runbook} onChoose={setRunbook} />
          <Field label="Environment" choices={environments} {...bind('environment')} value={environment} />
          <Field label="Started by" choices={holderKinds} hint="For a schedule or webhook, use its own page." {...bind('kind')} />
          <Field label="Name" mono {...bind('name')} />
        </>
      )}
      {inputs.map(({ name }) => (
        <Field
          key={name}
          label={`Allowed values of ${name}`}
          hint="One per line. A run with another value asks for approval."
          lines
          value={allowed[name] ?? ''}
          onChange={(value) => setAllowed({ ...allowed, [name]: value })}
        />
      ))}
      <Field label="Expires after" choices={lifetimes} {...bind('seconds')} />
      <Field label="Max runs (optional)" hint={trigger?.schedule ? 'Default: what the schedule needs' : 'Default: 3 an hour'} {...bind('max_runs')} />
      {fields.max_runs !== '' && <Field label="Within" choices={ratePeriods} {...bind('per_seconds')} />}
      <Field label="Reason (optional)" hint="Shown to approvers" {...bind('reason')} />
    </FormDialog>
  )
}

function readRateLimit({ max_runs: maxRuns, per_seconds: period }: typeof defaults) {
  if (maxRuns.trim() === '') return {}
  if (!Number.isInteger(Number(maxRuns))) throw new Problem(400, { errors: { max_runs: ['must be a whole number'] } })
  return { max_runs: Number(maxRuns), per_seconds: Number(period) }
}

function readAllowedValues(inputs: RunbookInput[], typed: Record<string, string>): Record<string, unknown[]> {
  const allowed: Record<string, unknown[]> = {}
  for (const input of inputs) {
    const lines = (typed[input.name] ?? '').split('\n').map((line) => line.trim()).filter(Boolean)
    if (lines.length > 0) allowed[input.name] = lines.map((line) => valuesOf([input], { [input.name]: line })[input.name])
  }
  return allowed
}
