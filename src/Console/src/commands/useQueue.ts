import { useState } from 'react'
import { useKept } from '../api/kept'
import { newKey } from '../api/request'
import { parseQueue, type CommandLine } from './stored'

interface Queue {
  queue: CommandLine[]
  isEditing: boolean
  startEditing: (id: string) => void
  /** Replaces the line that is being edited, or else appends one. */
  save: (line: Omit<CommandLine, 'id'>) => void
  dequeue: (lines: CommandLine[]) => void
}

/** The queue that the browser keeps. Initial lines make a separate queue, so that they do not mix with other work. */
export function useQueue(investigation: number | undefined, initial: CommandLine[] | undefined): Queue {
  const kept = useKept(`command-queue.${investigation ?? 'own'}`, parseQueue)
  const separate = useState(initial ?? [])
  const [queue, change] = initial ? separate : kept
  const [editedId, setEditedId] = useState<string>()
  const isEditing = queue.some(({ id }) => id === editedId)
  const save = (line: Omit<CommandLine, 'id'>) => {
    const saved = { ...line, id: newKey() }
    if (isEditing) change((lines) => lines.map((other) => (other.id === editedId ? saved : other)))
    else change((lines) => [...lines, saved])
  }
  const dequeue = (lines: CommandLine[]) => change((queued) => queued.filter(({ id }) => lines.every((removed) => removed.id !== id)))
  return { queue, isEditing, startEditing: setEditedId, save, dequeue }
}
