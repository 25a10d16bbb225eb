import { expect, test } from 'vitest'
import { conditionText } from './words'

const none = { equals: null, one_of: null, pattern: null, exists: null }

test('a condition reads as a sentence', () => {
  expect(conditionText({ ...none, pointer: '/labels/severity', equals: 'critical' })).toBe('/labels/severity is critical')
  expect(conditionText({ ...none, pointer: '/labels/severity', one_of: ['a', 'b'] })).toBe('/labels/severity is one of a, b')
  expect(conditionText({ ...none, pointer: '/labels/host', pattern: 'web-.*' })).toBe('/labels/host matches web-.*')
  expect(conditionText({ ...none, pointer: '/labels/host', exists: false })).toBe('/labels/host does not exist')
})
