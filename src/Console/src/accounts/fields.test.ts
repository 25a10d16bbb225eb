import { describe, expect, it } from 'vitest'
import type { ServiceAccount } from '../api/wire'
import { bodyOf, fieldsOf, isLive } from './fields'

const none: ServiceAccount = {
  name: 'triage',
  kind: 'agent',
  owner: 'olga',
  team: null,
  description: null,
  roles: ['operator'],
  runbooks: [],
  environments: [],
  expires_at: null,
  enabled: true,
  disabled_reason: null,
  starts_per_day: 50,
  starts_per_host_per_day: null,
  starts_in_last_day: 0,
  tokens: [],
  created_at: '',
  created_by: '',
  updated_at: '',
  updated_by: '',
  version: 1,
}

describe('an account as typed', () => {
  it('becomes what the API takes', () => {
    const typed = { ...fieldsOf(), name: 'triage', kind: 'agent', runbooks: 'rb-disk-*, rb-x\n', starts_per_day: '20', starts_per_host_per_day: 'two', expires_at: '2030-01-31' }
    expect(bodyOf(typed)).toEqual({
      kind: 'agent',
      roles: ['operator'],
      read_only: false,
      runbooks: ['rb-disk-*', 'rb-x'],
      environments: [],
      starts_per_day: 20,
      starts_per_host_per_day: 'two',
      expires_at: '2030-01-31T23:59:59Z',
      version: 0,
    })
  })
  it('keeps the end that was not touched', () => {
    const account = { ...none, expires_at: '2030-01-31T12:00:00Z', version: 7 }
    expect(bodyOf(fieldsOf(account), account)).toMatchObject({ expires_at: '2030-01-31T12:00:00Z', version: 7 })
    expect(bodyOf({ ...fieldsOf(account), expires_at: '2030-02-01' }, account)).toMatchObject({ expires_at: '2030-02-01T23:59:59Z' })
    expect(bodyOf({ ...fieldsOf(account), expires_at: '' }, account)['expires_at']).toBeUndefined()
  })
})

it('a token is live until it is revoked or over', () => {
  const token = { id: 't', created_at: '', created_by: 'ada', expires_at: '2030-01-01T00:00:00Z', revoked_at: null, revoked_by: null, last_used_at: null }
  const before = Date.parse('2029-12-31T00:00:00Z')
  expect(isLive(token, before)).toBe(true)
  expect(isLive(token, Date.parse(token.expires_at))).toBe(false)
  expect(isLive({ ...token, revoked_at: '2029-01-01T00:00:00Z' }, before)).toBe(false)
})
