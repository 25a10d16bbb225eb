import { describe, expect, it } from 'vitest'
import { Problem } from '../api/request'
import type { Host } from '../api/shapes'
import { bodyOf, fieldsOf, problemsOf } from './fields'

describe('a host as typed', () => {
  it('becomes what the API takes', () => {
    const typed = { ...fieldsOf(), name: 'web-1', user: 'deploy', labels: 'role=web\n\n site = fra ', host_keys: ' ssh-ed25519 AAAA \n' }
    expect(bodyOf(typed, 0)).toEqual({ address: 'web-1', port: 22, user: 'deploy', environment: 'dev', host_keys: ['ssh-ed25519 AAAA'], labels: { role: 'web', site: 'fra' }, version: 0 })
  })
  it('keeps logging in by certificate when something else is changed', () => {
    const typed = { ...fieldsOf({ certificate: true, login_from: '192.0.2.7' } as Host), user: 'deploy' }
    expect(bodyOf(typed, 1)).toMatchObject({ certificate: true, login_from: '192.0.2.7' })
  })
  it('keeps the key exchange when another field changes', () => {
    const typed = { ...fieldsOf({ key_exchange: 'curve25519-sha256' } as Host), user: 'deploy' }
    expect(bodyOf(typed, 1).key_exchange).toBe('curve25519-sha256')
  })
  it('keeps the login profile when another field changes', () => {
    expect(bodyOf({ ...fieldsOf({ login_profile: true } as Host), user: 'deploy' }, 1).login_profile).toBe(true)
    expect(bodyOf(fieldsOf(), 0).login_profile).toBeUndefined()
  })
  it('has refusals at the fields that they are about', () => {
    const fields = fieldsOf()
    expect(problemsOf(new Problem(400, { detail: 'not valid', errors: { user: ['is required'], version: ['must be a whole number'] } }), fields)).toEqual({ at: { user: 'is required' }, other: 'version: must be a whole number' })
    expect(problemsOf(new Problem(422, { code: 'unknown_credential', detail: 'There is no credential x.' }), fields)).toEqual({ at: { key_credential: 'There is no credential x.' }, other: null })
    expect(problemsOf(new Problem(409, { code: 'version_conflict', detail: 'It has changed.' }), fields)).toEqual({ at: {}, other: 'It has changed.' })
  })
})
