import type { HostStep } from '../api/wire'

const isPreviewOf = (preview: HostStep, step: HostStep) =>
  preview.is_generated && !step.is_generated && preview.session_id === step.session_id && preview.step_number < step.step_number

/** Removes each successful preview once a later step of its run has reached the host. */
export const foldPreviews = (steps: readonly HostStep[]): HostStep[] =>
  steps.filter((step) => step.state !== 'succeeded' || !steps.some((other) => isPreviewOf(step, other)))
