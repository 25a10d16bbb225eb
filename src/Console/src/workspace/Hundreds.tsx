import { useState } from 'react'
import type { Step } from '../api/shapes'
import { lookOf, stepLooks } from '../design/states'

const most = 100

/**
 * The steps of a long run by the hundred, each with how its steps stand. The one with a step that matters now is open: thousands of rows would make every
 * change of the page slow.
 */
export function Hundreds({ steps, near, children }: { steps: readonly Step[]; near: readonly (number | null | undefined)[]; children: (step: Step) => React.ReactNode }) {
  if (steps.length <= 2 * most) return <>{steps.map(children)}</>
  const parts = Array.from({ length: Math.ceil(steps.length / most) }, (_, n) => steps.slice(n * most, (n + 1) * most))
  return (
    <>
      {parts.map((part) => (
        <Part key={part[0]!.step_number} steps={part} isNear={part.some((s) => near.includes(s.step_number))}>
          {children}
        </Part>
      ))}
    </>
  )
}

function Part({ steps, isNear, children }: { steps: readonly Step[]; isNear: boolean; children: (step: Step) => React.ReactNode }) {
  const [opened, setOpened] = useState(false)
  const open = isNear || opened
  return (
    <li className="hundred">
      <button type="button" aria-expanded={open} disabled={isNear} onClick={() => setOpened(!opened)}>
        <span className="grow">
          Steps {steps[0]!.step_number} to {steps.at(-1)!.step_number}
        </span>
        <span className={steps.some((s) => s.state === 'failed') ? 'tone-bad' : 'faint'}>{standing(steps)}</span>
      </button>
      {open && <ol>{steps.map(children)}</ol>}
    </li>
  )
}

/** `98 succeeded, 2 failed`. */
export function standing(steps: readonly Pick<Step, 'state'>[]): string {
  const counts = new Map<string, number>()
  for (const { state } of steps) counts.set(state, (counts.get(state) ?? 0) + 1)
  return [...counts].map(([state, count]) => `${count} ${lookOf(stepLooks, state).word.toLowerCase()}`).join(', ')
}
