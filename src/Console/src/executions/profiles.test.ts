import { expect, test } from 'vitest'
import { listChoices, modeToRepeat, toChoice, toRequestFields } from './profiles'

test('a form offers environments, and only the profiles that can differ from them', () => {
  expect(listChoices(undefined)).toEqual(['dev', 'staging', 'prod', 'prod-critical'])
  expect(listChoices(['staging'])).toEqual(['staging'])
  expect(listChoices(['prod'])).toEqual(['prod', 'prod-standard', 'prod-critical'])
})

test('an environment leaves the profile to the server', () => {
  expect(toRequestFields('prod')).toEqual({ environment: 'prod' })
  expect(toRequestFields('prod-critical')).toEqual({ environment_profile: 'prod-critical' })
  expect(toRequestFields('')).toEqual({})
})

test('a stored profile shows as its environment, unless the environment could select another one', () => {
  expect(toChoice('dev-flex', undefined)).toBe('dev')
  expect(toChoice('prod-standard', ['staging', 'prod'])).toBe('prod')
  expect(toChoice('prod-standard', ['prod'])).toBe('prod-standard')
  expect(toChoice('prod-critical', undefined)).toBe('prod-critical')
})

test('a repeated run asks for approval as the earlier run did', () => {
  expect(modeToRepeat({ validation_mode: 'per_step' })).toBe('per_step')
  expect(modeToRepeat({ validation_mode: 'per_step', effective_approval_mode: 'once' })).toBe('once')
  expect(modeToRepeat({ validation_mode: 'per_step', effective_approval_mode: 'automatic' })).toBe('')
  expect(modeToRepeat(undefined)).toBe('')
})
