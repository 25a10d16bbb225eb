import { useState, type KeyboardEvent } from 'react'
import { useKept } from '../api/kept'
import { addToHistory, parseHistory } from './stored'

interface History {
  /** Stores a command. The server must have checked it for secrets. */
  remember: (command: string) => void
  recallOnArrow: (event: KeyboardEvent<HTMLTextAreaElement>) => void
}

/** Earlier commands, for the up arrow in the first line and the down arrow in the last. */
export function useHistory(command: string, setCommand: (command: string) => void): History {
  const [history, changeHistory] = useKept('command-history', parseHistory)
  const [browsed, setBrowsed] = useState({ entries: [] as string[], index: 0 })
  const recallOnArrow = (event: KeyboardEvent<HTMLTextAreaElement>) => {
    const { selectionStart, selectionEnd } = event.currentTarget
    const isUp = event.key === 'ArrowUp' && !command.slice(0, selectionStart).includes('\n')
    const isDown = event.key === 'ArrowDown' && !command.slice(selectionEnd).includes('\n')
    if (!isUp && !isDown) return
    // The first entry is the unfinished command, so that the down arrow returns to it.
    const isBrowsing = browsed.index > 0 && browsed.entries[browsed.index] === command
    const { entries, index } = isBrowsing ? browsed : { entries: [command, ...history], index: 0 }
    const next = isUp ? index + 1 : index - 1
    const recalled = entries[next]
    if (recalled === undefined) return
    event.preventDefault()
    setBrowsed({ entries, index: next })
    setCommand(recalled)
  }
  return { remember: (entered) => changeHistory((earlier) => addToHistory(earlier, entered)), recallOnArrow }
}
