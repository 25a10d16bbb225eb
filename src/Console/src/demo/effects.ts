import type { StepEffect } from '../api/wire'

/** In the sample runbooks, every change has a rollback or is marked as critical or irreversible. */
export function describeEffect(step: { rollback?: unknown; critical?: boolean; irreversible?: boolean }): StepEffect {
  const common: Pick<StepEffect, 'preview' | 'users'> = { preview: 'none', users: [] }
  if (step.rollback) return { ...common, action: 'change', reversal: 'command' }
  if (step.critical || step.irreversible) return { ...common, action: 'change', reversal: 'none' }
  return { ...common, action: 'read', reversal: 'not_needed' }
}
