import { useState } from 'react'
import { post, type Problem } from '../api/request'
import type { BuiltInUser, UserChangeOutcome } from '../api/wire'
import { useDraft, useDraftState } from '../design/drafts'
import { Field, FormDialog } from '../design/Form'
import { problemsOf } from '../design/problems'
import { roleDescriptions } from './useUsers'

interface Props {
  /** The user to edit. Without one, the form invites a new user. */
  user?: BuiltInUser
  onSaved: (outcome: UserChangeOutcome) => Promise<void>
  onClose: () => void
}

const without = (items: string[], others: string[]) => items.filter((item) => !others.includes(item))

export function UserForm({ user, onSaved, onClose }: Props) {
  // Only the differences from this snapshot are sent, which keeps another admin's concurrent edit.
  const draft = useDraft(`user/${user?.name ?? ''}`, user)
  const before = draft.opened
  const [fields, setFields] = useDraftState(draft, 'fields', { name: user?.name ?? '', display_name: user?.display_name ?? '', groups: user?.groups.join(', ') ?? '' })
  const [roles, setRoles] = useDraftState(draft, 'roles', user?.roles ?? ['operator'])
  const [refused, setRefused] = useState<Problem>()
  const wrong = problemsOf(refused, fields, { ofName: (name) => name.replace(/^(add|remove)_/, '') })
  const groups = fields.groups.split(/[\s,]+/).filter(Boolean)
  const send = () => {
    if (!before) return post('/api/v1/users', { body: { name: fields.name.trim(), display_name: fields.display_name, roles, groups } })
    const body = {
      display_name: fields.display_name,
      add_roles: without(roles, before.roles),
      remove_roles: without(before.roles, roles),
      add_groups: without(groups, before.groups),
      remove_groups: without(before.groups, groups),
    }
    return post('/api/v1/users/{id}/edit', { params: { path: { id: before.name } }, body })
  }
  const save = async () => {
    await onSaved(await send())
    onClose()
  }
  const bind = (name: keyof typeof fields) => ({ value: fields[name], problem: wrong.at[name], onChange: (value: string) => setFields((current) => ({ ...current, [name]: value })) })
  const isReady = user !== undefined || (fields.name.trim() !== '' && roles.length > 0)
  return (
    <FormDialog draft={draft} title={user ? `Edit ${user.name}` : 'Invite a person'} verb={user ? 'Save' : 'Invite'} isReady={isReady} problem={wrong.other} save={save} onRefused={setRefused} onClose={onClose}>
      {!user && <Field label="Email address or user name" hint="They sign in with it. It cannot be changed later" mono first {...bind('name')} />}
      <Field label="Full name" hint="Optional" {...bind('display_name')} />
      <fieldset className="field environments">
        <legend className="label">Roles</legend>
        <div>
          {Object.entries(roleDescriptions).map(([role, description]) => (
            <label key={role} className="row">
              <input type="checkbox" checked={roles.includes(role)} onChange={(event) => setRoles(event.target.checked ? [...roles, role] : without(roles, [role]))} />
              <span>
                {role} <span className="small muted">{description}</span>
              </span>
            </label>
          ))}
        </div>
      </fieldset>
      <Field label="Groups" hint="For quorums and team access, such as dba, payments" mono {...bind('groups')} />
      <p className="small muted">A new approver, admin or auditor needs a review, and so does a group that adds a vote or a team’s access.</p>
    </FormDialog>
  )
}
