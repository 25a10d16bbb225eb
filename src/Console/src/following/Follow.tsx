import { live } from '../api/queries'
import type { Session } from '../api/shapes'
import { Icon } from '../design/Icon'
import { followed, unfollowed, useChoice } from './choice'
import { mayNotify } from './notify'

/** Follows one run until it has ended. */
export function Follow({ session }: { session: Session }) {
  const [choice, change] = useChoice()
  const id = session.session_id
  const on = choice.runs.some((r) => r.id === id)
  if (!live(session)) return null
  const toggle = () => {
    change((c) => (on ? unfollowed(c, id) : followed(c, { id, state: session.state })))
    if (!on) void mayNotify()
  }
  return (
    <button
      type="button"
      className="button quiet small"
      aria-pressed={on}
      title={`${on ? 'You will be notified' : 'Notify me'} when this run needs attention, fails or finishes`}
      onClick={toggle}
    >
      <Icon name="bell" size={15} /> {on ? 'You will be notified' : 'Notify me'}
    </button>
  )
}
