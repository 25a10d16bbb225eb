import { expect, it } from 'vitest'
import { approvalOf, listEnvironments, needsValues, phasesOf, type RunbookStep } from './steps'

const step = (change: Partial<RunbookStep> = {}): RunbookStep => ({ name: 'A', command: ['/bin/true'], blast_radius: 'low', ...change })

it('numbers steps through all phases', () => {
  const phases = phasesOf({ title: 't', prechecks: [step()], steps: [step(), step()], postchecks: [] })
  expect(phases.map((p) => [p.title, ...p.steps.map((s) => s.number)])).toEqual([['Pre-checks', 1], ['Steps', 2, 3]])
})

it('says who must agree wherever it runs', () => {
  expect(approvalOf(step({ critical: true, approval: { quorum: '1 of sre and 1 of dba' } }))).toBe('1 from sre and 1 from dba')
  expect(approvalOf(step({ critical: true, destructive: true }))).toBe('2 approvers')
  expect(approvalOf(step({ critical: true }))).toBe('1 approver')
  expect(approvalOf(step())).toBeNull()
})

it('offers the environments that the runbook is for, the strictest first', () => {
  expect(listEnvironments({ title: 't' })).toEqual(['prod', 'staging', 'dev'])
  expect(listEnvironments({ title: 't', environments: ['dev', 'staging'] })).toEqual(['staging', 'dev'])
})

it('needs values for inputs that have no default', () => {
  expect(needsValues({ title: 't', inputs: [{ name: 'a', required: true, default: 'x' }, { name: 'b' }] })).toBe(false)
  expect(needsValues({ title: 't', inputs: [{ name: 'a', required: true }] })).toBe(true)
})
