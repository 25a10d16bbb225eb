import { useMutation } from '@tanstack/react-query'
import { useState, type ReactNode } from 'react'
import { useCommands } from '../api/commands'
import { live } from '../api/queries'
import type { Session } from '../api/shapes'
import { defer } from '../design/deferred'
import { toast } from '../shell/toasts'
import type { EditableRequest } from './editableCommand'

const CommandDialog = defer(async () => (await import('../commands/CommandDialog')).CommandDialog)

/** Ends a rejected run, and opens its commands in the command box. */
export function EditAgainButton({ run, request: { form, queue } }: { run: Session; request: EditableRequest }): ReactNode {
  const [isOpen, setOpen] = useState(false)
  const commands = useCommands()
  const edit = useMutation({
    mutationFn: async () => live(run) && commands.cancel(run.session_id, 'Rejected, and opened for editing'),
    onSuccess: () => setOpen(true),
    onError: (error) => toast('bad', 'failed', error.message),
  })
  return (
    <>
      <button type="button" className="button small primary" disabled={edit.isPending} onClick={() => edit.mutate()}>Edit and request again</button>
      {isOpen && <CommandDialog command={form.command ?? ''} options={form} queue={queue} onClose={() => setOpen(false)} />}
    </>
  )
}
