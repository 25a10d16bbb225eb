import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { type Problem, put } from '../api/request'
import { useMe } from '../api/session'
import type { ServiceAccount } from '../api/wire'
import { useDraft, useDraftState } from '../design/drafts'
import { Field, FormDialog } from '../design/Form'
import { problemsOf } from '../design/problems'
import { type AccountFields, bodyOf, environments, fieldsOf } from './fields'

type TextField = Exclude<keyof AccountFields, 'environments'>

interface More {
  lines?: boolean
  first?: boolean
  type?: 'date'
  choices?: readonly (readonly [string, string])[]
}

const kinds = [['account', 'Automation (script or pipeline)'], ['agent', 'AI agent']] as const
const roles = [['operator', 'Start and manage runs'], ['reader', 'Run only commands that read'], ['viewer', 'View only']] as const

/** Adds an account, or changes the one that is given. What the API refuses is said at its field. */
export function AccountForm({ account: current, onClose, onDone }: { account?: ServiceAccount; onClose: () => void; onDone: (account: ServiceAccount) => void }) {
  const me = useMe()
  const queries = useQueryClient()
  const draft = useDraft(`account/${current?.name ?? ''}`, current)
  const account = draft.opened
  const [fields, setFields] = useDraftState(draft, 'fields', () => fieldsOf(account))
  const [refused, setRefused] = useState<Problem>()
  const wrong = problemsOf(refused, fields)
  const set = (change: Partial<AccountFields>) => setFields((f) => ({ ...f, ...change }))
  const save = async () => {
    const saved = await put('/api/v1/accounts/{id}', { params: { path: { id: fields.name.trim() } }, body: bodyOf(fields, account) })
    void queries.invalidateQueries({ queryKey: ['accounts'] })
    onDone(saved)
  }
  const field = (name: TextField, label: string, hint: string, more: More = {}) => (
    <Field label={label} hint={hint} {...more} value={fields[name]} problem={wrong.at[name]} onChange={(value) => set({ [name]: value })} />
  )
  return (
    <FormDialog
      draft={draft}
      title={account ? `Edit ${account.name}` : 'Add service account'}
      verb={account ? 'Save' : 'Add'}
      isReady={fields.name.trim() !== ''}
      problem={wrong.other}
      save={save}
      onRefused={setRefused}
      onClose={onClose}
    >
      {!account && field('name', 'Name', 'Lowercase letters, digits, dots, underscores and hyphens', { first: true })}
      <div className="pair">
        {field('kind', 'Account type', 'You can stop all AI agent accounts at once', { choices: kinds })}
        {field('role', 'Permissions', 'Service accounts cannot approve steps', { choices: roles })}
        {field('owner', 'Owner', `The owner cannot approve this account’s runs (default: ${me.subject})`)}
        {field('team', 'Team (optional)', 'Team to contact about this account')}
      </div>
      {field('description', 'Description (optional)', 'What this account is used for')}
      {field('runbooks', 'Runbooks', 'Runbook IDs or patterns such as rb-disk-* (default: all runbooks)', { lines: true })}
      <Environments chosen={fields.environments} problem={wrong.at.environments} onChange={(chosen) => set({ environments: chosen })} />
      <div className="pair">
        {field('starts_per_day', 'Max runs per 24 hours', fields.kind === 'agent' ? 'Default: 50' : 'Default: no limit')}
        {field('starts_per_host_per_day', 'Max runs per host per 24 hours', 'Default: no limit')}
        {field('reads_per_day', 'Max reads per 24 hours', account ? 'Default: unchanged' : 'Default: 20 times the runs')}
      </div>
      {field('expires_at', 'Expiration date (optional)', 'Default: never expires', { type: 'date' })}
    </FormDialog>
  )
}

function Environments({ chosen, problem, onChange }: { chosen: string[]; problem: string | undefined; onChange: (chosen: string[]) => void }) {
  return (
    <fieldset className="field environments">
      <legend className="label">Environments</legend>
      <div className="row wrap">
        {environments.map((e) => (
          <label key={e} className="row">
            <input type="checkbox" checked={chosen.includes(e)} onChange={(box) => onChange(environments.filter((x) => (x === e ? box.target.checked : chosen.includes(x))))} />
            {e}
          </label>
        ))}
      </div>
      <span className={problem ? 'wrong' : 'hint'}>{problem ?? 'Leave all unchecked to allow every environment'}</span>
    </fieldset>
  )
}
