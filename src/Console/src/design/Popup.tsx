import * as Popover from '@radix-ui/react-popover'
import type { ReactNode } from 'react'
import { Icon } from './Icon'

/** A panel for `deferUntilClick`. The content is rendered only while the panel is open. */
export function Popup({ label, children }: { label: string; children: ReactNode }): ReactNode {
  return (
    <Popover.Root defaultOpen>
      <Popover.Trigger className="button small">{label} <Icon name="down" size={14} /></Popover.Trigger>
      <Popover.Content className="popup" aria-label={label} align="start" sideOffset={4} collisionPadding={12}>
        {children}
      </Popover.Content>
    </Popover.Root>
  )
}
