import { useRouter } from '@tanstack/react-router'
import { useEffect, type ReactNode } from 'react'
import { Dialog } from '../design/Dialog'
import { CommandBox } from './CommandBox'
import type { CommandLine } from './stored'
import type { Form } from './usePrompt'

interface CommandDialogProps {
  command: string
  options?: Partial<Form>
  queue?: CommandLine[] | undefined
  onClose: () => void
}

/** The command box on top of any page. It closes when the user follows a link. */
export function CommandDialog({ command, options, queue, onClose }: CommandDialogProps): ReactNode {
  const router = useRouter()
  useEffect(() => router.subscribe('onBeforeNavigate', onClose), [router, onClose])
  return (
    <Dialog wide title="Run a command" onClose={onClose}>
      <CommandBox initialCommand={command} initialOptions={options} initialQueue={queue} />
    </Dialog>
  )
}
