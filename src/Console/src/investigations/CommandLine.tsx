import { type ReactNode, type SyntheticEvent } from 'react'
import { CommandBox } from '../commands/CommandBox'
import { useDraftText } from '../design/drafts'
import { Wrong } from '../design/Mark'
import { useActing } from './useInvestigation'

/** Adds a command, a query or a comment to an investigation. */
export function CommandLine({ id }: { id: number }): ReactNode {
  const { say: addComment } = useActing(id)
  const [comment, setComment] = useDraftText(`comment/${id}`)
  const submit = (event: SyntheticEvent) => {
    event.preventDefault()
    if (comment.trim()) addComment.mutate(comment.trim(), { onSuccess: () => setComment('') })
  }
  return (
    <section className="panel" aria-label="Command">
      <div className="inside stack">
        <CommandBox investigation={id} />
        <form className="row" onSubmit={submit}>
          <input
            className="input grow"
            aria-label="Comment"
            placeholder="Describe what you found"
            maxLength={4000}
            value={comment}
            onChange={(event) => setComment(event.target.value)}
          />
          <button type="submit" className="button" disabled={!comment.trim() || addComment.isPending}>Add comment</button>
        </form>
        <Wrong>{addComment.error?.message}</Wrong>
      </div>
    </section>
  )
}
