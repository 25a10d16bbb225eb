import { useQuery } from '@tanstack/react-query'
import type { ReactNode } from 'react'
import { get } from '../api/request'
import type { ApprovalItem } from '../api/shapes'
import { Command } from '../design/Command'
import { Note } from '../design/Mark'
import { UserText } from '../workspace/UserText'
import { findField } from './places'

const mayHaveDocuments = (item: ApprovalItem): boolean =>
  item.runbook_id === 'command' && item.steps.some((step) => Boolean(step.files?.length) || findField(step, 'local files') !== undefined)

/** The piped text and the named documents of a typed command, which the request itself does not contain. */
export function Documents({ item }: { item: ApprovalItem }): ReactNode {
  const isNeeded = mayHaveDocuments(item)
  const { data, error } = useQuery({
    queryKey: ['documents', item.session_id],
    queryFn: () => get('/api/v1/executions/{id}/documents', { params: { path: { id: item.session_id } } }),
    enabled: isNeeded,
    staleTime: Infinity,
  })
  if (!isNeeded) return null
  if (!data) return error ? <Note>{error.message}</Note> : <p className="muted">Loading what the command reads…</p>
  return data.documents.map(({ step_number, name, text, note }) => (
    <div key={`${step_number} ${name}`} className="stack tight small review-script">
      <span>
        Reads <UserText>{name}</UserText>
      </span>
      {text && <Command command={text.trimEnd()} />}
      {note && <p className="tone-wait">{note}</p>}
    </div>
  ))
}
