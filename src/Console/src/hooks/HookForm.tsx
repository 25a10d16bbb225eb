import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { Problem, put } from '../api/request'
import type { Hook } from '../api/shapes'
import type { HookRequest, SavedHook } from '../api/wire'
import { useDraft, useDraftState } from '../design/drafts'
import { Field, FormDialog, FormSection } from '../design/Form'
import { RulesField } from './RulesField'
import { SecretDialog } from './SecretDialog'
import { kinds } from './words'

const example = [
  {
    name: 'disk',
    when: [
      { pointer: '/labels/alertname', equals: 'DiskFull' },
      { pointer: '/labels/instance', pattern: '(?<host>[^:]+)(:[0-9]+)?' },
    ],
    ticket: 'INC-{{host}}',
    runbook: 'rb-full-disk',
    environment_profile: 'dev-flex',
    inputs: { hosts: '{{host}}', folder: '{{/labels/mountpoint}}' },
  },
]

/** A hook as it is typed. Rules are written without members that say nothing. */
const fieldsOf = (hook?: Hook) => ({
  name: hook?.name ?? '',
  kind: hook?.kind ?? ('alertmanager' as string),
  rules: JSON.stringify(hook?.rules ?? example, (_, value: unknown) => value ?? undefined, 2),
  starts_per_minute: String(hook?.starts_per_minute ?? 10),
  live_runs: String(hook?.live_runs ?? 20),
})

type Fields = ReturnType<typeof fieldsOf>

/** Adds a hook, or changes one. What the API refuses is said with the place in the rules. */
export function HookForm({ hook: current, onClose, onDone }: { hook?: Hook; onClose: () => void; onDone: (hook: Hook) => void }) {
  const queries = useQueryClient()
  const draft = useDraft(`hook/${current?.name ?? ''}`, current)
  const hook = draft.opened
  const [fields, setFields] = useDraftState(draft, 'fields', () => fieldsOf(hook))
  const [refused, setRefused] = useState<Problem>()
  const [saved, setSaved] = useState<SavedHook>()
  const wrong = problemsOf(refused, fields)
  const save = async () => {
    const body = {
      kind: fields.kind,
      rules: rulesOf(fields.rules),
      starts_per_minute: Number(fields.starts_per_minute),
      live_runs: Number(fields.live_runs),
      version: hook?.version ?? 0,
    }
    const made = await put('/api/v1/hooks/{id}', { params: { path: { id: fields.name.trim() } }, body })
    void queries.invalidateQueries({ queryKey: ['hooks'] })
    queries.setQueryData(['hook', made.hook.name], made.hook)
    queries.setQueryData(['grant-offers', made.hook.name], made.grant_offers)
    void queries.invalidateQueries({ queryKey: ['grants'] })
    if (made.secret === null) onDone(made.hook)
    else setSaved(made)
  }
  if (saved) return <SecretDialog saved={saved} onClose={() => onDone(saved.hook)} />
  const field = (name: keyof Fields, label: string, more: Partial<Parameters<typeof Field>[0]> = {}) => (
    <Field label={label} {...more} value={fields[name]} problem={wrong[name]} onChange={(value) => setFields((f) => ({ ...f, [name]: value }))} />
  )
  return (
    <FormDialog
      draft={draft}
      wide
      title={hook ? `Edit ${hook.name}` : 'Add webhook'}
      verb={hook ? 'Save' : 'Add'}
      isReady={fields.name.trim() !== ''}
      problem={refused && Object.keys(wrong).length === 0 ? refused.message : null}
      save={save}
      onRefused={setRefused}
      onClose={onClose}
    >
      <FormSection title="Webhook">
        {!hook && field('name', 'Name', { mono: true, first: true })}
        {!hook && field('kind', 'Provider', { choices: Object.entries(kinds) })}
        {field('starts_per_minute', 'Max runs per minute')}
        {field('live_runs', 'Max active runs')}
      </FormSection>
      <RulesField value={fields.rules} onChange={(rules) => setFields((f) => ({ ...f, rules }))} refused={refused} problem={wrong.rules} />
    </FormDialog>
  )
}

function rulesOf(text: string): HookRequest['rules'] {
  try {
    return JSON.parse(text) as HookRequest['rules']
  } catch (e) {
    throw new Problem(400, { errors: { rules: [`Invalid JSON: ${(e as Error).message}`] } })
  }
}

/** What the API said, at the fields; all that is within the rules is gathered there, with its places. */
function problemsOf(problem: Problem | undefined, fields: Fields): Partial<Record<keyof Fields, string>> {
  if (!problem) return {}
  const found: Partial<Record<keyof Fields, string>> = {}
  for (const [place, messages] of Object.entries(problem.errors)) {
    const name = place in fields ? (place as keyof Fields) : 'rules'
    const text = name === place ? messages.join('; ') : `${place} ${messages.join('; ')}`
    found[name] = found[name] ? `${found[name]}\n${text}` : text
  }
  return found
}
