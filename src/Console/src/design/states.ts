import type { IconName } from './Icon'

export type Tone = 'ok' | 'run' | 'wait' | 'bad' | 'hold' | 'calm'

/** How a wire state is shown: always an icon and a word, the colour only adds to them. */
export interface StateLook {
  word: string
  icon: IconName
  tone: Tone
  turns?: boolean
}

export const sessionLooks: Record<string, StateLook> = {
  queued: { word: 'Queued', icon: 'queued', tone: 'calm' },
  assigning_worker: { word: 'Assigning worker', icon: 'assigning', tone: 'run' },
  waiting_for_approval: { word: 'Waiting for approval', icon: 'waiting', tone: 'wait' },
  executing: { word: 'Running', icon: 'running', tone: 'run', turns: true },
  paused: { word: 'Paused', icon: 'paused', tone: 'hold' },
  rollback: { word: 'Rolling back', icon: 'rollback', tone: 'hold' },
  completed: { word: 'Completed', icon: 'completed', tone: 'ok' },
  failed: { word: 'Failed', icon: 'failed', tone: 'bad' },
  cancelled: { word: 'Cancelled', icon: 'cancelled', tone: 'calm' },
}

export const stepLooks: Record<string, StateLook> = {
  pending: { word: 'Pending', icon: 'pending', tone: 'calm' },
  awaiting_approval: { word: 'Waiting for approval', icon: 'waiting', tone: 'wait' },
  approved: { word: 'Ready', icon: 'pending', tone: 'calm' },
  running: { word: 'Running', icon: 'running', tone: 'run', turns: true },
  succeeded: { word: 'Succeeded', icon: 'completed', tone: 'ok' },
  failed: { word: 'Failed', icon: 'failed', tone: 'bad' },
  rolled_back: { word: 'Rolled back', icon: 'rollback', tone: 'hold' },
  skipped: { word: 'Skipped', icon: 'skipped', tone: 'calm' },
  unknown: { word: 'Outcome unknown', icon: 'unknown', tone: 'bad' },
}

export const workerLooks: Record<string, StateLook> = {
  idle: { word: 'Idle', icon: 'completed', tone: 'ok' },
  assigned: { word: 'Assigned', icon: 'assigning', tone: 'run' },
  executing: { word: 'Busy', icon: 'running', tone: 'run' },
  errored: { word: 'Error', icon: 'failed', tone: 'bad' },
  offline: { word: 'Offline', icon: 'offline', tone: 'bad' },
  draining: { word: 'Draining', icon: 'paused', tone: 'hold' },
}

export const approvalLooks: Record<string, StateLook> = {
  pending: { word: 'Pending', icon: 'waiting', tone: 'wait' },
  notified: { word: 'Pending', icon: 'waiting', tone: 'wait' },
  approved: { word: 'Approved', icon: 'completed', tone: 'ok' },
  rejected: { word: 'Rejected', icon: 'failed', tone: 'bad' },
  expired: { word: 'Expired', icon: 'clock', tone: 'calm' },
}

export const environmentTones: Record<string, Tone> = { prod: 'bad', staging: 'wait', dev: 'calm' }

const unknownLook: StateLook = { word: 'Unknown', icon: 'unknown', tone: 'calm' }

export const lookOf = (looks: Record<string, StateLook>, state: string): StateLook => looks[state] ?? { ...unknownLook, word: plain(state) }

/** Whether a step failed on a host, even if it was rolled back there afterwards. */
export const hasFailed = (host: { state: string; outcome?: string | null | undefined }): boolean =>
  host.state === 'failed' || (host.state === 'rolled_back' && (host.outcome === 'failed' || host.outcome === 'unknown'))

/** The look of a step on one host. A rollback does not hide that it failed there. */
export const hostResultLook = (host: Parameters<typeof stepLook>[0]): StateLook => {
  if (host.state !== 'rolled_back' || !hasFailed(host)) return stepLook(host)
  const failed = stepLook({ ...host, state: 'failed' })
  return { ...failed, word: `${failed.word}, rolled back` }
}

/** A step whose worker was lost may have run or not, and one that was rejected has not; neither must look like an ordinary failure. */
export const stepLook = (step: { state: string; outcome?: string | null | undefined; reason?: string | null | undefined }): StateLook =>
  step.state === 'failed' && step.reason === 'rejected' ? rejected : lookOf(stepLooks, step.state === 'failed' && step.outcome === 'unknown' ? 'unknown' : step.state)

/** Why a step still stands that should have been undone: its own state says that it succeeded. */
export const undoProblem = (rollback: { state: string | null; outcome: string | null } | null): string | undefined =>
  rollback?.state !== 'failed' ? undefined : rollback.outcome === 'unknown' ? 'rollback interrupted' : 'rollback failed'

export const needsAnswer: StateLook = { word: 'Paused (needs answer)', icon: 'waiting', tone: 'wait' }
export const stepNeedsAnswer: StateLook = { ...needsAnswer, word: 'Needs answer' }

/** A rollout step that was stopped after some of its hosts. */
export const partlyDone: StateLook = { word: 'Partly done', icon: 'paused', tone: 'hold' }

/** Whether a run is waiting for a lock that another run holds. */
export const isWaitingForLock = (run: { state: string; waits_for_lock?: boolean }): boolean =>
  (run.state === 'executing' || run.state === 'queued') && !!run.waits_for_lock

export const blockedLook = (state: string): StateLook => ({ word: `${lookOf(sessionLooks, state).word} (blocked)`, icon: 'paused', tone: 'hold' })

interface RunStatus {
  state: string
  reason?: string | null | undefined
  waits_for_lock?: boolean
  scheduled_for?: string | null | undefined
  failure?: unknown
  steps?: readonly { reason?: string | null | undefined }[] | null
}

/** Whether a run is queued only because its start time has not come. */
export const isScheduled = (run: RunStatus, now: number): boolean => !!run.scheduled_for && Date.parse(run.scheduled_for) > now

/** The look of a run. A run that was rolled back although no step failed has the state `failed`, but is shown as rolled back. */
export function runLook(run: RunStatus): StateLook {
  if (isScheduled(run, Date.now())) return { word: 'Scheduled', icon: 'queued', tone: 'calm' }
  if (isWaitingForLock(run)) return blockedLook(run.state)
  const isDeliberateRollback = run.state === 'failed' && run.reason === 'rolled_back' && !run.failure && !run.steps?.some((step) => step.reason)
  return isDeliberateRollback ? stepLooks['rolled_back']! : lookOf(sessionLooks, run.state)
}

/** A step that its run never came to. */
export const notRun: StateLook = { word: 'Not run', icon: 'pending', tone: 'calm' }

const rejected: StateLook = { word: 'Rejected', icon: 'failed', tone: 'bad' }

/** A wire name as words: `worker_lost` is "worker lost". */
export const plain = (name: string): string => name.replaceAll('_', ' ')

export const sentence = (name: string): string => {
  const words = plain(name)
  return words.charAt(0).toUpperCase() + words.slice(1)
}
