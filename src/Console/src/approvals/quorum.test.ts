import { expect, it } from 'vitest'
import { quorumProgress, quorumText } from './quorum'

it('says a quorum in words', () => {
  expect(quorumText('1 of approver')).toBe('1 approver')
  expect(quorumText('2 of approver and 1 of dba-on-call')).toBe('2 approvers and 1 from dba-on-call')
})

it('counts the voices that a quorum needs in all its parts', () => {
  expect(quorumProgress('2 of approver', [{ by: 'a', approved: true }])).toBe('1 of 2 approved')
  expect(quorumProgress('1 of sre and 1 of dba', [])).toBe('0 of 2 approved')
  expect(quorumProgress('1 of sre', [{ by: 'a', approved: false }])).toBe('0 of 1 approved')
})
