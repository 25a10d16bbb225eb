import { useState } from 'react'
import { post } from '../api/request'
import { useMe } from '../api/session'
import type { BuiltInUser, UserChangeOutcome } from '../api/wire'
import { deferUntilClick } from '../design/deferred'
import type { MenuItem } from '../design/Menu'
import { confirm } from '../shell/confirm'
import { toast } from '../shell/toasts'
import { LinkForm } from './LinkForm'
import { RemovalEffect } from './RemovalEffect'
import { UserForm } from './UserForm'

const Menu = deferUntilClick(async () => (await import('../design/Menu')).Menu)

const actions = {
  confirm: { verb: 'Confirm', effect: 'Ask them whether they set up this account themselves. The admin who invited them can then approve their runs.' },
  reset: {
    verb: 'Reset',
    effect: 'A new link replaces their invitation, password, one-time code and passkeys. This usually needs a second admin. If none can sign in, run “sudo cavra user recover” on the server.',
  },
  disable: { verb: 'Disable', effect: '' },
  enable: { verb: 'Enable', effect: 'They can sign in again. An approver, admin or auditor needs a review first.' },
}

interface Props {
  user: BuiltInUser
  canLink: boolean
  onSaved: (outcome: UserChangeOutcome) => Promise<void>
  showLink: (name: string) => Promise<void>
}

export function UserActions({ user, canLink, onSaved, showLink }: Props) {
  const me = useMe()
  const [form, setForm] = useState<'edit' | 'link'>()
  const createItem = (action: keyof typeof actions, word: string): MenuItem => {
    const danger = action === 'disable'
    const run = async (reason: string) => onSaved(await post(`/api/v1/users/{id}/${action}`, { params: { path: { id: user.name } }, body: { reason } }))
    const effect = danger ? <RemovalEffect name={user.name} /> : actions[action].effect
    return { word, danger, run: () => confirm({ ...actions[action], effect, title: `${actions[action].verb} ${user.name}?`, danger, needsReason: action !== 'confirm', run }) }
  }
  const items: MenuItem[] = [{ word: 'Edit roles and groups', run: () => setForm('edit') }]
  if (user.is_unconfirmed && user.state === 'active') items.push(createItem('confirm', 'Confirm'))
  if (canLink) items.push({ word: 'Link to provider', run: () => setForm('link') })
  if (user.state === 'disabled') items.push(createItem('enable', 'Enable'))
  else items.push(createItem('reset', user.state === 'invited' ? 'Replace invitation' : 'Reset sign-in'))
  if (user.state !== 'disabled' && user.name !== me.subject) items.push(createItem('disable', 'Disable'))
  const getLink = () => void showLink(user.name).catch((error: Error) => toast('bad', 'failed', error.message))
  return (
    <>
      {user.is_invitation_due && user.invited_by === me.subject && (
        <button type="button" className="button small primary" onClick={getLink}>
          Get link
        </button>
      )}
      <Menu label="Manage" items={items} />
      {form === 'edit' && <UserForm user={user} onSaved={onSaved} onClose={() => setForm(undefined)} />}
      {form === 'link' && <LinkForm user={user} onSaved={onSaved} onClose={() => setForm(undefined)} />}
    </>
  )
}
