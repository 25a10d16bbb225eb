import { expect, test } from 'vitest'
import { doubtOf, effectOf } from './words'

test('effects are said as people say them', () => {
  expect(effectOf({ effect: 'more_people', people: 1 })).toBe('would require 1 approver')
  expect(effectOf({ effect: 'more_people', people: 2 })).toBe('would require 2 approvers')
  expect(effectOf({ effect: 'nobody', people: 0 })).toBe('would no longer require approval')
})

test('a condition without effect is told from one that always holds', () => {
  expect(doubtOf({ requirement: 'friday', held: 0, runs: 12 })).toBe('The condition in friday matched none of the 12 runs.')
  expect(doubtOf({ requirement: 'friday', held: 12, runs: 12 })).toBe('The condition in friday matched all of the 12 runs.')
})
