import { useState } from 'react'
import { live } from '../api/queries'
import type { Session } from '../api/shapes'
import { Icon } from '../design/Icon'
import { count } from '../design/text'
import { Follow } from '../following/Follow'
import { toast } from '../shell/toasts'
import { Compare } from './Compare'
import { SaveEvidence } from './SaveEvidence'

/** What helps to follow and to tell of a run; none of it changes the run. */
export function Tools({ session, comments, onComment }: { session: Session; comments: number; onComment: (() => void) | undefined }) {
  const word = comments > 0 ? count(comments, 'comment') : 'Comment'
  return (
    <span className="tools">
      <Follow session={session} />
      {onComment && (
        <button type="button" className="button quiet small" onClick={onComment}>
          <Icon name="comment" size={15} /> {word}
        </button>
      )}
      <Compare session={session} />
      <CopyLink />
      {!live(session) && <SaveEvidence session={session.session_id} />}
    </span>
  )
}

/** The address as it is: with the step, line or moment that is looked at. */
function CopyLink() {
  const [done, setDone] = useState(false)
  const copy = async () => {
    try {
      await navigator.clipboard.writeText(location.href)
      setDone(true)
      setTimeout(() => setDone(false), 1500)
    } catch {
      // Browsers give the clipboard to pages over HTTPS only.
      toast('wait', 'link', 'Your browser blocked clipboard access. Copy the link from the address bar.')
    }
  }
  return (
    <button type="button" className="button quiet small" onClick={() => void copy()}>
      <Icon name={done ? 'check' : 'link'} size={15} /> {done ? 'Copied' : 'Copy link'}
    </button>
  )
}
