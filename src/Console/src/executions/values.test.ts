import { expect, it } from 'vitest'
import type { RunbookInput } from '../api/shapes'
import { givenOf, valuesOf, withHosts } from './values'

const declared: RunbookInput[] = [
  { name: 'host' },
  { name: 'count', type: 'integer' },
  { name: 'force', type: 'boolean' },
  { name: 'paths', type: 'list' },
  { name: 'odd', type: 'list' },
  { name: 'config', type: 'file' },
]

it('starts a session again with the same values', () => {
  const inputs = { host: 'web-1\nweb-2', count: 3, force: false, paths: ['/var/log', '/srv/a b'], odd: ['two\nlines', ''] }
  expect(valuesOf(declared, givenOf(inputs))).toEqual(inputs)
})

it('leaves a file to be chosen again, and sends the one that was', () => {
  const file = { name: 'nginx.conf', size: 12, sha256: 'ab' }
  expect(valuesOf(declared, givenOf({ config: file }))).toEqual({})
  expect(valuesOf(declared, { config: JSON.stringify(file) })).toEqual({ config: file })
})

it('leaves a secret to be typed again, and sends it as text', () => {
  const secrets: RunbookInput[] = [{ name: 'passcode', type: 'integer' }, { name: 'token', type: 'integer', secret: false }]
  expect(valuesOf(secrets, givenOf({ passcode: '***', token: 7 }))).toEqual({ token: 7 })
  expect(valuesOf(secrets, { passcode: '0042' })).toEqual({ passcode: '0042' })
})

it('fills in the hosts of the address, where it is clear which input takes them', () => {
  const [where, other]: RunbookInput[] = [{ name: 'where', type: 'hosts' }, { name: 'balancer', type: 'hosts' }]
  expect(withHosts([...declared, where!], {}, 'web-1')).toEqual({ where: 'web-1' })
  expect(withHosts([where!], { where: '' }, 'web-1')).toEqual({ where: '' })
  expect(withHosts([where!, other!], {}, 'web-1')).toEqual({})
  expect(withHosts(declared, {}, 'web-1')).toEqual({})
})
