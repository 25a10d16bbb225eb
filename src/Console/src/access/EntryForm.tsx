import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { post, type Problem } from '../api/request'
import { useDraft, useDraftState } from '../design/drafts'
import { Field, FormDialog } from '../design/Form'
import { problemsOf } from '../design/problems'
import { toast } from '../shell/toasts'
import { type Permission, permissionNames } from './useAccess'
import '../accounts/accounts.css'

const permissions = Object.keys(permissionNames) as Permission[]

/** Proposes a policy with one more access entry. */
export function EntryForm({ onClose }: { onClose: () => void }) {
  const queries = useQueryClient()
  const draft = useDraft('access-entry')
  const [fields, setFields] = useDraftState(draft, 'fields', { group: '', targets: '', runbooks: '', reason: '' })
  const [chosen, setChosen] = useDraftState<Permission[]>(draft, 'permissions', permissions.filter((permission) => permission !== 'edit_runbooks'))
  const [refused, setRefused] = useState<Problem>()
  const wrong = problemsOf(refused, fields)
  const group = fields.group.trim()
  const targets = fields.targets.trim()
  const runbooks = fields.runbooks.split(/[\s,]+/).filter(Boolean)
  const unavailable: Partial<Record<Permission, boolean>> = { run_commands: targets === '', edit_runbooks: runbooks.length === 0 }
  const can = chosen.filter((permission) => !unavailable[permission])
  const isReady = group !== '' && can.length > 0 && (targets !== '' || runbooks.length > 0)
  const save = async () => {
    await post('/api/v1/access', { body: { group, targets: targets || undefined, runbooks, can, reason: fields.reason.trim() || undefined } })
    await queries.invalidateQueries({ queryKey: ['policy'] })
    toast('ok', 'completed', 'Entry proposed. It takes effect once it is accepted.')
    onClose()
  }
  const toggle = (permission: Permission, isOn: boolean) => setChosen(isOn ? [...chosen, permission] : chosen.filter((other) => other !== permission))
  const bind = (name: keyof typeof fields) => ({ value: fields[name], problem: wrong.at[name], onChange: (value: string) => setFields((current) => ({ ...current, [name]: value })) })
  return (
    <FormDialog draft={draft} title="Add an access entry" verb="Propose" isReady={isReady} problem={wrong.other} save={save} onRefused={setRefused} onClose={onClose}>
      <Field label="Group" hint="A group or role, or account:NAME for a service account" mono first {...bind('group')} />
      <Field label="Targets" hint="Hosts, clusters, databases and clouds, such as team=payments or pay-*" mono {...bind('targets')} />
      <Field label="Runbooks" hint="IDs or patterns, such as rb-pay-*" mono {...bind('runbooks')} />
      <fieldset className="field environments">
        <legend>Allowed actions</legend>
        <div className="row wrap">
          {permissions.map((permission) => (
            <label key={permission} className="row">
              <input type="checkbox" checked={can.includes(permission)} disabled={unavailable[permission]} onChange={(event) => toggle(permission, event.target.checked)} />
              {permissionNames[permission]}
            </label>
          ))}
        </div>
      </fieldset>
      <Field label="Reason" hint="Optional. Shown to the admin who reviews the proposal" {...bind('reason')} />
    </FormDialog>
  )
}
