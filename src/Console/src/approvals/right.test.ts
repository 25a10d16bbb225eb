import { expect, it } from 'vitest'
import { nobodyAsked, voteRight } from './right'

it('says by which right somebody decided when that was not the usual quorum', () => {
  expect(voteRight('2 of approver', { held: ['admin'], break_glass: 'bg-7' })).toBe(' using break-glass access bg-7 (normally requires 2 approvers)')
  expect(voteRight('1 of on-call(payments)', { held: ['approver', 'on-call(payments)'] })).toBe(' on call for payments')
  expect(voteRight('2 of approver', { held: ['approver', 'on-call(payments)'] })).toBe('')
})

it('says that nobody was asked about a change that somebody made alone', () => {
  expect(nobodyAsked({ break_glass: 'em-42' })).toBe('approval bypassed: emergency change em-42')
  expect(nobodyAsked({ break_glass: 'bg-7' })).toBeUndefined()
  expect(nobodyAsked({})).toBeUndefined()
})
