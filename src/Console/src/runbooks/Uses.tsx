import { Link } from '@tanstack/react-router'
import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { useCanEditRunbook } from '../access/useAccess'
import { storeRunbook } from '../api/queries'
import type { RunbookText, RunbookUse } from '../api/shapes'
import { Note } from '../design/Mark'
import { toast } from '../shell/toasts'
import { newerOf } from './uses'

/** The runbooks whose steps this one holds. */
export const Uses = ({ uses }: { uses: readonly RunbookUse[] }) => (
  <ul>
    {uses.map((u) => (
      <li key={[...u.through, u.runbook_id].join()}>
        {u.newest_version === null ? (
          <span className="mono">{u.runbook_id}</span>
        ) : (
          <Link to="/runbooks/$id" params={{ id: u.runbook_id }} search={{ version: u.version }} className="mono">
            {u.runbook_id}
          </Link>
        )}{' '}
        <span className="small muted">
          version {u.version}
          {u.newest_version === null && ', removed'}
          {u.through.length > 0 && ` via ${u.through.join(' and ')}`}
        </span>
      </li>
    ))}
  </ul>
)

/** Says that used runbooks have newer versions; an admin takes them here. */
export function NewerUses({ text }: { text: RunbookText }) {
  const canEdit = useCanEditRunbook(text.runbook_id)
  const queries = useQueryClient()
  const [busy, setBusy] = useState(false)
  const { direct, indirect } = newerOf(text.uses)
  if (direct.length + indirect.length === 0) return null
  const take = async () => {
    setBusy(true)
    try {
      const stored = await storeRunbook(text.runbook_id, text.source, text.content_type, text.digest)
      toast('ok', 'completed', `Saved as version ${stored.version}.`)
    } catch (e) {
      toast('bad', 'failed', (e as Error).message)
    }
    await Promise.all([queries.invalidateQueries({ queryKey: ['runbook', text.runbook_id] }), queries.invalidateQueries({ queryKey: ['runbooks'] })])
    setBusy(false)
  }
  return (
    <Note icon="info">
      {direct.map((u) => (
        <div key={u.runbook_id}>
          This runbook uses <span className="mono">{u.runbook_id}</span> version {u.version}. Version {u.newest_version} is available.
        </div>
      ))}
      {indirect.map((u) => (
        <div key={[...u.through, u.runbook_id].join()}>
          First update <span className="mono">{u.through.at(-1)}</span> to use version {u.newest_version}
          of <span className="mono">{u.runbook_id}</span>.
        </div>
      ))}
      {direct.length > 0 && canEdit && (
        <button type="button" className="link" disabled={busy} onClick={() => void take()}>
          Update to latest versions
        </button>
      )}
    </Note>
  )
}
