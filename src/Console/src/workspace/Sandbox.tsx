import type { Step } from '../api/shapes'
import { formatProfile } from '../executions/profiles'

/** The sandbox of a step's command, a row of a list of facts. On a host there is none, and a person needs none. */
export const Sandbox = ({ step }: { step: Step }) =>
  !step.ask &&
  (step.hosts ?? []).length === 0 && (
    <>
      <dt>Sandbox</dt>
      <dd>{formatProfile(step.sandbox_profile)}</dd>
    </>
  )
