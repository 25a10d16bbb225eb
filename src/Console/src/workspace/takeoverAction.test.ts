import { expect, it, vi } from 'vitest'
import { createTakeoverAction } from './takeoverAction'

it.each([true, false])('confirms the end of a command only after asking about it (unknown: %s)', (isUnknown) => {
  const send = vi.fn()
  const offer = { held_by_session: 3, targets: ['host:web-1'], pause_event_id: 9, has_unknown_outcome: isUnknown }
  const { word, ask } = createTakeoverAction([offer], send)

  void ask.run('repair', '')

  expect(word).toContain('run 3')
  expect(ask.verb.includes('ended')).toBe(isUnknown)
  expect(send).toHaveBeenCalledWith('repair', isUnknown)
})
