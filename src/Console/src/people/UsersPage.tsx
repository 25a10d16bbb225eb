import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { post } from '../api/request'
import { useMe } from '../api/session'
import type { BuiltInUser, InvitationAnswer, UserChangeOutcome, UserList } from '../api/wire'
import { Chip, Note } from '../design/Mark'
import { Panel } from '../design/Panel'
import { Add } from '../shell/ListPage'
import { toast } from '../shell/toasts'
import { UserText } from '../workspace/UserText'
import { InvitationDialog } from './InvitationDialog'
import { showRevocation } from './revocation'
import { UserActions } from './UserActions'
import { UserForm } from './UserForm'
import { UserProposals } from './UserProposals'
import { roleDescriptions } from './useUsers'
import '../accounts/accounts.css'

interface Props {
  list: UserList
  /** Limits the list to users whose name, role or group contains this text. */
  text: string
  search: React.ReactNode
  children: React.ReactNode
}

/** Manages built-in accounts. */
export function UsersPage({ list, text, search, children }: Props) {
  const me = useMe()
  const queries = useQueryClient()
  const [invitation, setInvitation] = useState<InvitationAnswer>()
  const showDueLink = async (name: string) => {
    await queries.invalidateQueries({ queryKey: ['users'] })
    const user = queries.getQueryData<UserList>(['users'])?.items.find((item) => item.name === name)
    if (!user?.is_invitation_due || user.invited_by !== me.subject) return
    setInvitation(await post('/api/v1/users/{id}/invitation', { params: { path: { id: name } } }))
    void queries.invalidateQueries({ queryKey: ['users'] })
  }
  const showOutcome = async (outcome: UserChangeOutcome) => {
    showRevocation(outcome)
    if (outcome.user) return showDueLink(outcome.user.name)
    toast('ok', 'completed', 'Change proposed. It applies once it is accepted.')
    return queries.invalidateQueries({ queryKey: ['users'] })
  }
  const provider = list.provider_issuer
  const shown = list.items.filter((user) => [user.name, user.display_name, ...user.roles, ...user.groups].join(' ').toLowerCase().includes(text.toLowerCase()))
  return (
    <div className="page narrow-page">
      <div className="page-title">
        <h1>People</h1>
        {me.can('admin') && <Add text="Invite" form={(close) => <UserForm onSaved={showOutcome} onClose={close} />} />}
      </div>
      {list.items.some((user) => needsLink(user, provider)) && (
        <Note tone="wait" icon="info">
          Until every account is linked, only linked people can sign in at the identity provider.
        </Note>
      )}
      <UserProposals onAccepted={showDueLink} />
      {search}
      <Panel title="Built-in accounts">
        {shown.length === 0 && <p className="inside muted">No matching users</p>}
        <ul className="item-list">
          {shown.map((user) => (
            <li key={user.name} data-user={user.name}>
              <UserSummary user={user} provider={provider} />
              {me.can('admin') && <UserActions user={user} canLink={Boolean(provider)} onSaved={showOutcome} showLink={showDueLink} />}
            </li>
          ))}
        </ul>
      </Panel>
      {children}
      {invitation && <InvitationDialog invitation={invitation} onClose={() => setInvitation(undefined)} />}
    </div>
  )
}

type Provider = UserList['provider_issuer']

const needsLink = (user: BuiltInUser, provider: Provider) => Boolean(provider) && user.state !== 'disabled' && user.provider_issuer !== provider

function UserSummary({ user, provider }: { user: BuiltInUser; provider: Provider }) {
  return (
    <div className="item-text">
      <div className="row wrap">
        <strong><UserText>{user.name}</UserText></strong>
        {user.display_name && <span className="muted"><UserText>{user.display_name}</UserText></span>}
        {user.state === 'invited' && <Chip tone="wait">Invited</Chip>}
        {user.state === 'disabled' && <Chip tone="bad">Disabled</Chip>}
        {needsLink(user, provider) && <Chip tone="wait">Not linked yet</Chip>}
      </div>
      <div className="row wrap">
        {user.roles.map((role) => <Chip key={role} title={roleDescriptions[role]}>{role}</Chip>)}
        {user.roles.length === 0 && <span className="small muted">No role, so no access</span>}
        {user.groups.length > 0 && <span className="small muted">Groups: {user.groups.join(', ')}</span>}
      </div>
      {user.provider_subject && <div className="small muted">Linked to <UserText>{user.provider_subject}</UserText></div>}
      {user.is_unconfirmed && user.state === 'active' && user.roles.includes('operator') && (
        <div className="small muted">Until another admin confirms them, {user.invited_by} cannot approve their runs, and they cannot be on call.</div>
      )}
    </div>
  )
}
