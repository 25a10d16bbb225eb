import { useEffect, useRef, useState, type KeyboardEvent } from 'react'
import { newKey, Problem } from '../api/request'
import { discardDraft, keepInDraft, useDraft } from '../design/drafts'
import { pickRunOptions, shareHosts, toRequest, type CommandLine } from './stored'
import type { CommandRequest } from './useCommand'
import { useHistory } from './useHistory'
import { useQueue } from './useQueue'
import { useSender } from './useSender'

const maxResults = 3
const emptyLine = { command: '', rollback: '', no_rollback: '', become: '' }
const emptyForm = { ...emptyLine, target: '', reason: '', ticket_id: '', environment: '', order: 'by_host' }

export type Form = typeof emptyForm

/** A run that started, or the reason that none did. */
export type Result = { id: string; run: number } | { id: string; command: string; error: string }

export interface Prompt {
  form: Form
  edit: (fields: Partial<Form>) => void
  recallOnArrow: (event: KeyboardEvent<HTMLTextAreaElement>) => void
  request: CommandRequest
  /** Starts the typed command, whatever it does. */
  run: () => void
  /** Starts the typed command if the server proves it to be a read, and otherwise queues it. */
  readOrQueue: () => void
  enqueue: () => void
  /** Puts a queued command in the box. Queueing it again keeps its position. */
  editLine: (line: CommandLine) => void
  /** Leaves the queued command as it was. */
  cancelEdit: () => void
  isEditing: boolean
  queue: CommandLine[]
  queueRequest: CommandRequest
  dequeue: (lines: CommandLine[]) => void
  submitQueue: () => void
  isSending: boolean
  results: Result[]
}

/** The state of a command box. Entering a command clears the box at once, so that the user can type the next one. */
export function usePrompt(initial: Partial<Form>, investigation: number | undefined, initialQueue?: CommandLine[]): Prompt {
  const draft = useDraft(`command/${investigation ?? ''}/${JSON.stringify([initial, initialQueue])}`)
  const [typed, setForm] = useState({ ...emptyForm, ...initial, ...(draft.values.get('form') as Form | undefined) })
  const [results, setResults] = useState<Result[]>([])
  const { queue, options, changeOptions, isEditing, setEditedId, save, dequeue } = useQueue(investigation, initialQueue)
  const form = { ...typed, ...Object.fromEntries(Object.entries(options).filter(([, text]) => text !== '')) }
  const edit = (fields: Partial<Form>) => {
    setForm((current) => ({ ...current, ...fields }))
    changeOptions(pickRunOptions(fields))
  }
  // Only an unsent command is kept, so that its ticket does not capture later work.
  useEffect(() => {
    if (typed.command !== '' && !isEditing) keepInDraft(draft, 'form', typed)
    else discardDraft(draft)
  }, [draft, typed, isEditing])
  const isSubmitting = useRef(false)
  const { remember, recallOnArrow } = useHistory(form.command, (command) => edit({ command }))
  const { send, isPending } = useSender(investigation)
  const { reason, ticket_id, environment, order, ...line } = form
  const request = toRequest([line], { reason, ticket_id, environment })
  const isHostByHost = order === 'by_host' && shareHosts(queue)
  const queueRequest = { ...toRequest(queue, { reason, ticket_id, environment }), ...(isHostByHost && { host_by_host: true }) }

  const show = (result: Result) => setResults((earlier) => [result, ...earlier].slice(0, maxResults))
  const showError = (command: string, error: unknown) => show({ id: newKey(), command, error: error instanceof Problem ? error.words : String(error) })
  const addToQueue = () => {
    remember(line.command)
    save(line, { reason, ticket_id, environment, order })
  }
  const sendLine = async (body: CommandRequest) => {
    edit(emptyLine)
    try {
      show({ id: newKey(), run: (await send(body)).session_id })
      remember(line.command)
      if (reason && queue.length === 0) edit({ reason: '' })
    } catch (error) {
      if (error instanceof Problem && error.code === 'not_read_only') return addToQueue()
      showError(line.command, error)
      setForm((current) => (current.command === '' && current.target === line.target ? { ...current, ...line } : current))
    }
  }
  const sendQueue = async () => {
    if (isSubmitting.current) return
    isSubmitting.current = true
    try {
      show({ id: newKey(), run: (await send(queueRequest)).session_id })
      dequeue(queue)
      edit({ reason: '' })
    } catch (error) {
      showError(queue.map(({ command }) => command).join('; '), error)
    } finally {
      isSubmitting.current = false
    }
  }
  return {
    form,
    edit,
    recallOnArrow,
    request,
    run: () => void sendLine(request),
    readOrQueue: () => void sendLine({ ...request, read_only: true }),
    enqueue: () => {
      addToQueue()
      edit(emptyLine)
    },
    editLine: ({ id, ...queued }) => {
      setEditedId(id)
      edit({ ...emptyLine, ...queued })
    },
    cancelEdit: () => {
      setEditedId(undefined)
      edit(emptyLine)
    },
    isEditing,
    queue,
    queueRequest,
    dequeue,
    submitQueue: () => void sendQueue(),
    isSending: isPending,
    results,
  }
}
