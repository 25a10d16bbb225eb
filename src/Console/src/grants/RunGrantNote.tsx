import { Link } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import type { Grant } from '../api/shapes'
import { Note } from '../design/Mark'
import { UserText } from '../workspace/UserText'

/** Says who approved a run in advance, with a link to their decision. */
export function RunGrantNote({ grant }: { grant: Grant }): ReactNode {
  return (
    <div className="below-header">
      <Note>
        Pre-approved by <UserText>{grant.votes.map((vote) => vote.by).join(', ')}</UserText> under{' '}
        <Link to="/executions/$id" params={{ id: String(grant.session_id) }}>{grant.grant_id}</Link>.
      </Note>
    </div>
  )
}
