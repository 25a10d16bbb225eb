import { expect, it } from 'vitest'
import { describeAction, toStoredAction } from './actions'

it.each(['policy.accept', 'host.put', 'session.directive.retry', 'break_glass.review_due', 'kube_cluster.remove', 'agent.ack', 'worker.drain'])(
  'finds %s by the words of the table',
  (action) => expect(toStoredAction(describeAction(action))).toBe(action),
)

it('leaves other filters as they are', () => {
  for (const text of ['session.*', 'host:web-1', 'disk full']) expect(toStoredAction(text)).toBe(text)
})
