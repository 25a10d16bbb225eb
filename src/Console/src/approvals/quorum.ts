interface Counted {
  by: string
  approved: boolean
}

/** How far a quorum such as `1 of sre and 1 of dba` has come, in words. Whether a vote counts for a part is the API's to say; the number of voices is plain. */
export function quorumProgress(quorum: string, votes: readonly Counted[]): string {
  const needed = [...quorum.matchAll(/(\d+)\s+of\b/g)].reduce((sum, part) => sum + Number(part[1]), 0)
  const given = votes.filter((v) => v.approved).length
  return needed > 0 ? `${given} of ${needed} approved` : `${given} approved`
}

/** `1 of approver` in words: `1 approver`; of a group: `1 from sre`. */
export const quorumText = (quorum: string): string =>
  quorum.replace(/(\d+) of (on-call\([\w.-]+\)|[\w-]+)/g, (_, n: string, who: string) => (who === 'approver' ? `${n} approver${n === '1' ? '' : 's'}` : `${n} from ${who}`))

const obstacles: Record<string, string> = {
  already_decided: 'This request has already been reviewed.',
  approval_expired: 'This request expired and was escalated to other approvers.',
  forbidden: 'You need the approver role to approve or reject.',
  self_approval: 'Another approver must review this step, because you started the run or gave an answer that the step depends on.',
  already_voted: 'You have already voted. Waiting for more approvals.',
  access_denied: 'Your group can view this run, but cannot approve it.',
  not_eligible: 'You are not in a group that can approve this request.',
}

/** Why the person may not decide, in words. */
export const obstacleText = (code: string): string => obstacles[code] ?? code.replaceAll('_', ' ')
