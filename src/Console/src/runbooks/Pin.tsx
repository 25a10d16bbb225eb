import { Icon } from '../design/Icon'
import { usePins } from './pins'

/** Keeps a runbook on the first page, or lets it go. */
export function Pin({ id, title, words }: { id: string; title: string; words?: boolean }) {
  const [pins, toggle] = usePins()
  const isPinned = pins.includes(id)
  return (
    <button
      type="button"
      className={`button ${words ? '' : 'quiet small'}`}
      aria-pressed={isPinned}
      aria-label={`Pin ${title}`}
      title={isPinned ? 'Unpin from Home' : 'Pin to Home'}
      onClick={() => toggle(id)}
    >
      <Icon name="pin" size={14} /> {words && (isPinned ? 'Pinned' : 'Pin')}
    </button>
  )
}
