import { live, openQuestion } from '../api/queries'
import type { useCommands } from '../api/commands'
import type { Directive, Session } from '../api/shapes'
import type { Confirmation } from '../design/Dialog'
import { sentence } from '../design/states'
import { mayUndo } from './failure'
import { groupNames, hostOverviewOf, totalOf, type HostOverview } from './hosts'
import { mentionStep } from './previews'

type Commands = ReturnType<typeof useCommands>

/** Something that an operator may do to a run: the button's word, and what is asked before it is done. */
export interface RunAction {
  word: string
  ask: Confirmation
}

export interface RunActions {
  /** What most likely comes next; none where the run needs nothing but time, or a decision. */
  next: RunAction | undefined
  rest: RunAction[]
}

/** What an operator may do to a run in its present state. */
export function actionsOf(session: Session, run: Commands): RunActions {
  if (!live(session)) return { next: undefined, rest: [] }
  const id = session.session_id
  const isPaused = session.state === 'paused'
  const accepted = isPaused ? directivesOf(session) : []
  // A rejected step has failed without having run.
  const ran = isPaused ? accepted.some((d) => d.directive === 'rollback') : session.steps.some((s) => mayUndo(s) || (s.rollback && s.started_at && s.state === 'running'))
  const hosts = hostOverviewOf(session)
  const isRollout = totalOf(hosts.counts) > 1
  const undo = ran && session.state !== 'rollback' ? [rollBack(id, run, undefined, isRollout && session.state === 'executing')] : []
  const cancel: RunAction = {
    word: 'Cancel run',
    ask: {
      title: 'Cancel the run?',
      effect: 'The running step is stopped on its worker. Cavra also tries to stop any work that the step started on other machines, but that work may continue.',
      verb: 'Cancel run',
      danger: true,
      // Afterwards it is too late: what has ended never changes.
      ...(undo.length > 0 && {
        choices: [
          { value: 'cancel', verb: 'Cancel run', effect: 'Nothing is rolled back, and you cannot roll back later.' },
          { value: 'rollback', verb: 'Stop and roll back', effect: 'Steps that ran are rolled back in reverse order. The run is then marked as failed.' },
        ],
      }),
      run: (reason, choice) => (choice === 'rollback' ? run.rollBack(id, reason) : run.cancel(id, reason)),
    },
  }
  if (isPaused) {
    const all = accepted.flatMap((d) => [directed(session, run, d, hosts), ...restoreAnywayActions(session, run, d)])
      .map((action) => addTakeoverWarning(action, session))
    // The answer to a question stands below, and comes first.
    return openQuestion(session) ? { next: undefined, rest: [...all, cancel] } : { next: all[0], rest: [...all.slice(1), cancel] }
  }
  if (session.state === 'rollback') return { next: undefined, rest: [cancel] }
  const stop = session.state === 'executing' ? [stopNow(id, run)] : []
  // It stops already; that may only become more urgent.
  if (session.stopping) return { next: undefined, rest: [...stop, ...undo, cancel] }
  return { next: isRollout ? pauseRollout(id, run, hosts) : pause(session, run), rest: [...stop, ...undo, cancel] }
}

/** What the run accepts beside its end. */
const directivesOf = (session: Session): Directive[] => (session.directives ?? []).filter((d) => d.directive !== 'cancel')

function addTakeoverWarning(action: RunAction, { takeover_warning: warning }: Session): RunAction {
  if (!warning) return action
  return { ...action, ask: { ...action.ask, effect: [warning, ' ', action.ask.effect] } }
}

function directed(session: Session, run: Commands, told: Directive, hosts: HostOverview): RunAction {
  const stuck = session.reason === 'rollback_failed' ? told.steps[0] : undefined
  if (told.directive === 'rollback') return rollBack(session.session_id, run, stuck ? mentionStep(session, stuck) : undefined, false)
  if (told.directive === 'retry') return retry(session, run, told)
  return told.steps.length > 0 && session.reason ? skip(session, run, told) : resume(session.session_id, run, told, hosts)
}

const pause = ({ session_id: id, state }: Session, run: Commands): RunAction => ({
  word: 'Pause',
  ask: {
    title: 'Pause the run?',
    effect: state === 'executing' ? 'The current step finishes first. The next step does not start until someone resumes the run.' : 'No steps start until someone resumes the run.',
    verb: 'Pause',
    run: (reason) => run.pause(id, reason),
  },
})

/** Says beforehand which hosts it lets finish, and which it keeps from beginning. */
function pauseRollout(id: number, run: Commands, hosts: HostOverview): RunAction {
  const ends = hosts.counts.running > 0 ? `${groupNames(hosts, 'running')} will finish first. ` : ''
  return {
    word: 'Pause after this host',
    ask: {
      title: 'Pause after the current hosts?',
      effect: `${ends}${hosts.counts.open > 0 ? `${groupNames(hosts, 'open')} will not start` : 'Nothing else starts'} until someone resumes the run.`,
      verb: 'Pause after this host',
      run: (reason) => run.pause(id, reason, 'host'),
    },
  }
}

const stopNow = (id: number, run: Commands): RunAction => ({
  word: 'Pause now',
  ask: {
    title: 'Stop the running command and pause?',
    effect: 'The command is stopped, and no further steps start. Nothing is rolled back. When the run is resumed, the command runs again.',
    verb: 'Pause now',
    danger: true,
    run: (reason) => run.pause(id, reason, 'now'),
  },
})

/** After a pause in the middle of a rollout, the hosts that are left. */
function resume(id: number, run: Commands, told: Directive, hosts: HostOverview): RunAction {
  const isPartly = hosts.counts.open > 0 && hosts.counts.open < totalOf(hosts.counts)
  const go = (reason: string) => run.direct(id, 'resume', reason)
  return isPartly
    ? { word: 'Resume', ask: { title: 'Resume on the remaining hosts?', effect: `The run continues on ${groupNames(hosts, 'open')}. Steps are not repeated on hosts that have finished.`, verb: 'Resume', run: go } }
    : { word: 'Resume', ask: { title: 'Resume the run?', effect: `${sentence(told.effect)}. Later steps may still require approval.`, verb: 'Resume', run: go } }
}

const rollBack = (id: number, run: Commands, stuck: string | undefined, isRollout: boolean): RunAction => ({
  word: stuck ? 'Retry rollback' : isRollout ? 'Stop and roll back' : 'Roll back',
  ask: {
    ...(stuck
      ? { title: `Retry the rollback of ${stuck}?`, effect: 'After this rollback, the earlier steps are rolled back. The run is then marked as failed.' }
      : {
          title: 'Roll back the run?',
          effect: 'Any running step is stopped, and all steps that ran are rolled back in reverse order. The run is then marked as failed.',
        }),
    verb: 'Roll back',
    danger: true,
    run: (reason) => run.rollBack(id, reason),
  },
})

/** Offered only while an automatic rollback is paused at a change by somebody else. */
function restoreAnywayActions(session: Session, run: Commands, { conflict_id: conflict, conflict_step: step }: Directive): RunAction[] {
  if (!conflict) return []
  const subject = mentionStep(session, step ?? 0)
  const effect = `The output of ${subject} shows the changes by others that will be overwritten, as conflict ${conflict}. If the difference has changed, the run pauses again. Otherwise, the rollback continues and the run is marked as failed.`
  const ask = { title: `Restore what ${subject} changed anyway?`, effect, verb: 'Restore anyway', danger: true, run: (reason: string) => run.restoreAnyway(session.session_id, reason, conflict) }
  return [{ word: 'Restore anyway', ask }]
}

const mostNamed = 3

/** A label is too long for a button. */
function stepsWord(session: Session, told: Directive): string {
  if (told.steps.length > mostNamed) return `${told.step_count ?? told.steps.length} steps`
  return session.steps[0]?.label && told.steps.length === 1 ? 'step' : stepsText(session, told)
}

function stepsText(session: Session, { steps, step_count: total }: Directive): string {
  if (steps.length === 1) return mentionStep(session, steps[0]!)
  return total || session.steps[0]?.label ? `${total ?? steps.length} steps` : `steps ${steps.join(', ')}`
}

function retry(session: Session, run: Commands, told: Directive): RunAction {
  const { effect, steps } = told
  const step = steps.length === 1 ? session.steps.find((s) => s.step_number === steps[0]) : undefined
  const go = (reason: string) => run.direct(session.session_id, 'retry', reason)
  if (step?.reason === 'rejected')
    return {
      word: 'Request approval again',
      ask: { title: `Request approval for ${mentionStep(session, step.step_number)} again?`, effect: 'A new approval request will be sent for this step. In your reason, explain what has changed.', verb: 'Request approval', run: go },
    }
  const caution = step?.state === 'failed' && step.outcome === 'unknown' ? 'The previous attempt may still be running. Make sure the step is safe to run twice.' : 'Steps that require approval must be approved again.'
  return { word: `Retry ${stepsWord(session, told)}`, ask: { title: `Retry ${stepsText(session, told)}?`, effect: `${sentence(effect)}. ${caution}`, verb: steps.length > 1 ? 'Retry steps' : 'Retry step', run: go } }
}

const skip = (session: Session, run: Commands, told: Directive): RunAction => ({
  word: `Skip ${stepsWord(session, told)}`,
  ask: {
    title: `Skip ${stepsText(session, told)} and resume?`,
    effect: `${sentence(told.effect)}. Later steps may still require approval.`,
    verb: told.steps.length > 1 ? 'Skip steps' : 'Skip step',
    run: (reason) => run.direct(session.session_id, 'resume', reason),
  },
})
