import * as Popover from '@radix-ui/react-popover'
import type { ReactNode } from 'react'

/** A button that opens a panel. The content is rendered only while the panel is open. */
export function Popup({ label, children }: { label: string; children: ReactNode }): ReactNode {
  return (
    <Popover.Root>
      <Popover.Trigger className="button small">{label}</Popover.Trigger>
      <Popover.Content className="popup" aria-label={label} align="start" sideOffset={4} collisionPadding={12}>
        {children}
      </Popover.Content>
    </Popover.Root>
  )
}
