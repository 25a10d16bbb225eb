import type { PolicyTrialChange, PolicyTrialCondition } from '../api/wire'
import { count } from '../design/text'
import type { Tone } from '../design/states'

/** What a run would have met under the other text. */
export function effectOf({ effect, people }: Pick<PolicyTrialChange, 'effect' | 'people'>): string {
  switch (effect) {
    case 'denied':
      return 'would be denied'
    case 'allowed':
      return 'would be allowed'
    case 'nobody':
      return 'would no longer require approval'
    case 'one_approval':
      return 'would ask for approval only once'
    case 'more_approvals':
      return 'would ask for approval at each step'
    default:
      return `would require ${people === 1 ? '1 approver' : `${people} approvers`}`
  }
}

export const tones: Record<PolicyTrialChange['effect'], Tone> = { denied: 'bad', more_people: 'wait', fewer_people: 'hold', nobody: 'hold', allowed: 'ok', one_approval: 'hold', more_approvals: 'wait' }

/** A requirement that tells no run from another. */
export const doubtOf = ({ requirement, held, runs }: PolicyTrialCondition): string =>
  `The condition in ${requirement} matched ${held === 0 ? 'none' : 'all'} of the ${count(runs, 'run')}.`
