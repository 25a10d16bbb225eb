import type { LockTakeover } from '../api/wire'
import type { RunAction } from './runActions'

type SendTakeover = (reason: string, isEndConfirmed: boolean) => Promise<unknown>

/** After an unknown outcome, the dialog's button is the confirmation that the command has ended. */
export function createTakeoverAction(offers: readonly LockTakeover[], send: SendTakeover): RunAction {
  const holders = offers.map((offer) => `run ${offer.held_by_session}`).join(' and ')
  const isUnknown = offers.some((offer) => offer.has_unknown_outcome)
  const caution = isUnknown ? 'The paused run’s command may still be running. Check on the target that it has ended. ' : ''
  return {
    word: `Take over lock from ${holders}`,
    ask: {
      title: `Take over the lock from paused ${holders}?`,
      effect: `${caution}If this run needs approval, a new request shows the takeover. The other run stays paused with its changes in place.`,
      verb: isUnknown ? 'It has ended: take over' : 'Take over',
      danger: isUnknown,
      run: (reason) => send(reason, isUnknown),
    },
  }
}
