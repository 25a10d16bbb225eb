import { useEffect, useRef } from 'react'
import { useMe } from '../api/session'
import { Visible } from '../design/Command'
import { useDraftText } from '../design/drafts'
import { Wrong } from '../design/Mark'
import { Ago, timeOfDay } from '../design/Time'
import { PersonName } from '../people/names'
import { confirm } from '../shell/confirm'
import { longest, useCommenting, type Comment } from './useComments'

interface Props {
  session: number
  comments: readonly Comment[]
  /** A past moment is only looked at. */
  past: boolean
  /** Whether the address asks for the text box. */
  writing: boolean
}

/** What people said about the run, and the field for one's own words. */
export function Comments({ session, comments, past, writing }: Props) {
  const me = useMe()
  const mayWrite = !past && ['operator', 'approver', 'admin', 'auditor'].some(me.can)
  return (
    <section className="comments" aria-label="Comments">
      <h2>Comments</h2>
      {comments.length === 0 && <p className="muted">No comments{past && ' at this point in the run'}.</p>}
      <ol>
        {comments.map((comment) => (
          <Entry key={comment.comment_id} session={session} comment={comment} mine={!past && comment.author === me.subject} />
        ))}
      </ol>
      {mayWrite && <Write session={session} writing={writing} />}
    </section>
  )
}

function Entry({ session, comment, mine }: { session: number; comment: Comment; mine: boolean }) {
  const { withdraw } = useCommenting(session)
  return (
    <li id={comment.comment_id}>
      <div className="row small">
        <strong>
          <PersonName subject={comment.author} />
        </strong>
        <span className="muted">
          <Ago at={comment.created_at} /> <span className="faint">({timeOfDay(comment.created_at).slice(0, 8)})</span>
        </span>
        {mine && comment.text !== null && (
          <button
            type="button"
            className="button quiet small"
            onClick={() =>
              confirm({
                title: 'Withdraw this comment?',
                effect: 'The text is permanently deleted. Your name and the time of the comment remain visible.',
                verb: 'Withdraw',
                needsReason: false,
                run: () => withdraw.mutateAsync(comment.comment_id),
              })
            }
          >
            Withdraw
          </button>
        )}
      </div>
      {comment.text === null ? (
        <p className="faint">withdrawn</p>
      ) : (
        <p className="comment-text" dir="auto">
          <Visible>{comment.text}</Visible>
        </p>
      )}
    </li>
  )
}

function Write({ session, writing }: { session: number; writing: boolean }) {
  const [text, setText] = useDraftText(`comment/${session}`)
  const { add } = useCommenting(session)
  const field = useRef<HTMLTextAreaElement>(null)
  useEffect(() => {
    if (writing) field.current?.focus()
  }, [writing])
  const send = () => {
    if (text.trim() !== '' && !add.isPending) add.mutate(text.trim(), { onSuccess: () => setText('') })
  }
  return (
    <form
      className="stack tight"
      onSubmit={(e) => {
        e.preventDefault()
        send()
      }}
    >
      <textarea
        ref={field}
        className="input"
        aria-label="Your comment"
        placeholder="What should others know about this run?"
        rows={2}
        maxLength={longest}
        value={text}
        onChange={(e) => setText(e.target.value)}
        onKeyDown={(e) => e.key === 'Enter' && (e.ctrlKey || e.metaKey) && send()}
      />
      <Wrong>{add.error?.message}</Wrong>
      <div className="row">
        <button type="submit" className="button primary small" disabled={text.trim() === '' || add.isPending}>
          {add.isPending ? 'Sending…' : 'Comment'}
        </button>
        <span className="hint">Comments become part of the run’s evidence. You can withdraw a comment, but you cannot edit it.</span>
      </div>
    </form>
  )
}
