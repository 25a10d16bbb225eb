import { expect, test } from 'vitest'
import type { Credential } from '../api/wire'
import { groupById, listChoices, normalizeValue } from './credentials'

const row = (credential_id: string, scope: string) => ({ credential_id, scope }) as Credential
const groups = groupById([row('db', 'dev'), row('db', 'prod'), row('key', 'dev')])

test('a picker offers only credentials that have a value for the environment', () => {
  expect(listChoices(groups, '', 'prod')).toEqual([['db', 'db']])
  expect(listChoices(groups, '').map(([id]) => id)).toEqual(['db', 'key'])
})

test('a selected credential that cannot be used stays in the picker, with the reason', () => {
  expect(listChoices(groups, 'key', 'prod')[0]).toEqual(['key', 'key (no value for prod)'])
  expect(listChoices(groups, 'gone', 'prod')[0]).toEqual(['gone', 'gone (not found)'])
})

test('a pasted PEM block gets its final line break, and a password is left unchanged', () => {
  expect(normalizeValue('-----BEGIN CERTIFICATE-----\nabc\n-----END CERTIFICATE-----')).toMatch(/-----\n$/)
  expect(normalizeValue(' pass word ')).toBe(' pass word ')
})
