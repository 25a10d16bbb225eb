import { useQuery } from '@tanstack/react-query'
import { get } from '../api/request'
import { Note } from '../design/Mark'
import { UserText } from '../workspace/UserText'

/** Says what disabling a user ends, and which schedules will stop. */
export function RemovalEffect({ name }: { name: string }) {
  const preview = useQuery({
    queryKey: ['users', name, 'removal'],
    queryFn: ({ signal }) => get('/api/v1/users/{id}/removal', { params: { path: { id: name } }, signal }),
    gcTime: 0,
  })
  return (
    <div className="stack tight">
      <p>
        This ends their sign-ins, requests and proposals, the grants that they hold or approved, and the service account tokens that they own or created.
        Runs that have begun to make changes continue.
      </p>
      {preview.isPending && <p>Checking which schedules will stop…</p>}
      {preview.isError && <p>Could not check which schedules will stop.</p>}
      {preview.data?.schedules.map((block) => (
        <Note key={block.schedule} tone="wait" icon="waiting">
          <strong>The schedule {block.schedule} will stop.</strong> <UserText>{`${block.reason} ${block.remedy}`}</UserText>
        </Note>
      ))}
    </div>
  )
}
