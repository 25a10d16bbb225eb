import type { ReactNode } from 'react'
import type { Step } from '../api/shapes'
import { Icon } from '../design/Icon'
import { hasFailed } from '../design/states'
import { count } from '../design/text'
import type { FoldedRow } from './folding'
import { SandboxLabel } from './SandboxLabel'
import { UserText } from './UserText'

/** The row that opens and closes a step's output. A large run may not have loaded the step. */
export function SectionHeading({ row, steps, onToggle }: { row: FoldedRow; steps: readonly Step[]; onToggle: () => void }): ReactNode {
  const { section, isOpen } = row
  const step = steps.find(({ step_number: number }) => number === section.step)
  const numbered = `${section.isRollback ? 'Rollback of step' : 'Step'} ${section.step}${step ? `: ${step.name}` : ''}`
  const labelled = step?.label && `${section.isRollback ? 'Rollback: ' : ''}${step.label}`
  const isFailed = step && (section.isRollback ? step.rollback?.state === 'failed' : hasFailed(step))
  return (
    <button type="button" className="log-heading" aria-expanded={isOpen} onClick={onToggle}>
      <Icon name={isOpen ? 'down' : 'right'} size={14} />
      <strong className={isFailed ? 'tone-bad' : undefined}>
        <UserText>{labelled ?? numbered}</UserText>
      </strong>
      {isFailed && <span className="tone-bad">failed</span>}
      <SandboxLabel step={step} />
      <span className="faint">{count(section.length, 'line')}</span>
    </button>
  )
}
