import type { ReactNode } from 'react'
import type { Step } from '../api/shapes'
import { findTarget } from '../targets/reference'

/** Marks the output of a step without a target, which describes an empty sandbox. */
export function SandboxLabel({ step }: { step: Step | undefined }): ReactNode {
  if (!step || step.connector || step.ask || step.hosts?.length || findTarget(step)) return null
  return <span className="small muted nowrap">in the worker’s sandbox</span>
}
