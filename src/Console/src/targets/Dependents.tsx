import { useQuery } from '@tanstack/react-query'
import { get } from '../api/request'
import type { RemovalDependent } from '../api/wire'
import { Note } from '../design/Mark'
import { UserText } from '../workspace/UserText'

const maxNamesPerKind = 5

interface DependentsProps {
  collection: 'hosts' | 'kube-clusters' | 'databases' | 'clouds' | 'credentials' | 'runbooks' | 'sources' | 'accounts' | 'notification-channels'
  id: string
  /** The environment whose value of a credential is removed. */
  scope?: string
  /** The words before the dependents. */
  relation?: string
  /** The effect on the item itself. */
  children: React.ReactNode
}

/** The text of a removal dialog: its effect, the runs that it cancels, and what else uses the item. */
export function Dependents({ collection, id, scope = '', relation = 'Used by', children }: DependentsProps) {
  const { data, isPending, isError } = useQuery({
    queryKey: ['removal', collection, id, scope],
    queryFn: ({ signal }) =>
      collection === 'credentials'
        ? get('/api/v1/credentials/{id}/removal', { params: { path: { id }, query: { scope } }, signal })
        : get(`/api/v1/${collection}/{id}/removal`, { params: { path: { id } }, signal }),
    gcTime: 0,
  })
  const withdrawn = listByKind(data?.dependents.filter((dependent) => dependent.is_withdrawn))
  const others = listByKind(data?.dependents.filter((dependent) => !dependent.is_withdrawn))
  if (data?.hidden_count) others.push(`${data.hidden_count} more that you may not view`)
  return (
    <div className="stack tight">
      <p>{children}</p>
      {isPending && <p>Checking what depends on it…</p>}
      {isError && <p>Could not check what depends on it.</p>}
      {data && withdrawn.length + others.length === 0 && <p>Nothing depends on it.</p>}
      <Warning title="Cancels" lines={withdrawn} />
      <Warning title={relation} lines={others} />
    </div>
  )
}

function Warning({ title, lines }: { title: string; lines: string[] }) {
  if (lines.length === 0) return null
  return (
    <Note tone="wait" icon="waiting">
      <strong>{title}</strong>
      {lines.map((line) => (
        <div key={line}>
          <UserText>{line}</UserText>
        </div>
      ))}
    </Note>
  )
}

function listByKind(dependents: readonly RemovalDependent[] = []): string[] {
  return [...new Set(dependents.map(({ kind }) => kind))].map((kind) => {
    const names = dependents.filter((dependent) => dependent.kind === kind).map(({ name }) => name)
    const more = names.length > maxNamesPerKind ? ` and ${names.length - maxNamesPerKind} more` : ''
    const noun = names.length === 1 ? kind : `${kind.replace(/y$/, 'ie')}s`
    return `${noun} ${names.slice(0, maxNamesPerKind).join(', ')}${more}`
  })
}
