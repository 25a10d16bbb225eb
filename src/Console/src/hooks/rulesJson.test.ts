import { expect, test } from 'vitest'
import type { Schema } from '../runbooks/schema'
import { completeRules, locateErrors } from './rulesJson'

const rule: Schema = { properties: { name: {}, ticket: {}, profile: { enum: ['dev-flex', 'prod-standard'] }, when: { items: { properties: { pointer: {}, pattern: {} } } } } }
const schema: Schema = { properties: { rules: { items: rule } } }
const complete = (text: string, isExplicit = false) => completeRules(schema, text, text.length, isExplicit)?.suggestions.map((s) => s.text)

test('keys are completed for the enclosing object, except those that are present', () => {
  expect(complete('[{"name": "a, {b", "t')).toEqual(['"ticket": '])
  expect(complete('[{"when": [{"pointer": "/a"}, {"p')).toEqual(['"pointer": ', '"pattern": '])
  expect(complete('[{"name": "a", "when": [], ', true)).toEqual(['"ticket": ', '"profile": '])
})

test('values are completed from the schema, and free text is left alone', () => {
  expect(complete('[{"profile": "pr')).toEqual(['"prod-standard"'])
  expect(complete('[{"name": "t')).toEqual([])
  expect(complete('[{"name": "a"')).toBeUndefined()
})

test('an error is placed at its member, or at the parent of a missing member', () => {
  const text = '[\n  {"name": "a"},\n  {\n    "when": [{"pointer": "x"}]\n  }\n]'
  const found = locateErrors(text, { 'rules[1].when[0].pointer': ['is invalid'], 'rules[1].ticket': ['is required'], kind: ['is unknown'] })
  expect(found.map(({ line, column }) => [line, column])).toEqual([[4, 15], [3, 3]])
})
