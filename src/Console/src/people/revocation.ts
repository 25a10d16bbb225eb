import { toast } from '../shell/toasts'

/** Reports what removing a person or service account ended, and what it left running. */
export function showRevocation({ ended, continuing_runs: continuing }: { ended?: readonly string[] | null; continuing_runs?: readonly number[] | null }): void {
  if (ended?.length) toast('ok', 'completed', `Ended ${ended.join(', ')}`)
  if (continuing?.length) toast('wait', 'waiting', `These runs have begun to make changes, and continue: ${continuing.join(', ')}`)
}
