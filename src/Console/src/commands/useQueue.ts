import { useEffect, useState } from 'react'
import { useKept } from '../api/kept'
import { newKey } from '../api/request'
import { parseQueue, parseRunOptions, type CommandLine, type RunOptions } from './stored'

interface Queue {
  queue: CommandLine[]
  /** The ticket, reason and other options of the queued commands. Empty without a queue. */
  options: RunOptions
  changeOptions: (changed: RunOptions) => void
  isEditing: boolean
  /** Selects the line that `save` replaces, or none. */
  setEditedId: (id: string | undefined) => void
  /** Replaces the line that is being edited, or else appends one. */
  save: (line: Omit<CommandLine, 'id'>, options: RunOptions) => void
  dequeue: (lines: CommandLine[]) => void
}

/** The queue that the browser keeps. Initial lines make a separate queue, so that they do not mix with other work. */
export function useQueue(investigation: number | undefined, initial: CommandLine[] | undefined): Queue {
  const kept = useKept(`command-queue.${investigation ?? 'own'}`, parseQueue)
  const keptOptions = useKept(`command-options.${investigation ?? 'own'}`, parseRunOptions)
  const separate = useState(initial ?? [])
  const separateOptions = useState<RunOptions>({})
  const [queue, change] = initial ? separate : kept
  const [options, setOptions] = initial ? separateOptions : keptOptions
  const [editedId, setEditedId] = useState<string>()
  const isEditing = queue.some(({ id }) => id === editedId)
  const hasQueue = queue.length > 0
  const save = (line: Omit<CommandLine, 'id'>, current: RunOptions) => {
    const saved = { ...line, id: newKey() }
    if (isEditing) change((lines) => lines.map((other) => (other.id === editedId ? saved : other)))
    else change((lines) => [...lines, saved])
    setOptions(() => current)
  }
  const dequeue = (lines: CommandLine[]) => change((queued) => queued.filter(({ id }) => lines.every((removed) => removed.id !== id)))
  // A reason does not stay in the browser's storage longer than its commands.
  const hasStaleOptions = !hasQueue && Object.keys(options).length > 0
  useEffect(() => {
    if (hasStaleOptions) setOptions(() => ({}))
  }, [hasStaleOptions, setOptions])
  const changeOptions = (changed: RunOptions) => {
    if (hasQueue && Object.keys(changed).length > 0) setOptions((earlier) => ({ ...earlier, ...changed }))
  }
  return { queue, options: hasQueue ? options : {}, changeOptions, isEditing, setEditedId, save, dequeue }
}
