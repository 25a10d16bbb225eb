import { expect, test } from 'vitest'
import { bodyOf, idIn, isPage, stepOf, stepsAt, typeOf } from './page'

const page = '---\ntitle: T\nrunbook:\n  id: rb-disk\n  inputs: [{name: a, id: no}]\n---\n\n# Disk\n\n```sh\ndf\n```\n'

test('a page is told from YAML by what stands behind its front matter', () => {
  expect(isPage(page)).toBe(true)
  expect(typeOf(page)).toBe('text/markdown')
  expect(isPage('---\nrunbook_id: rb-a\n---\n')).toBe(false)
  expect(isPage('runbook_id: rb-a\n')).toBe(false)
})

test('the id stands where each form has it', () => {
  expect(idIn(page)).toBe('rb-disk')
  expect(idIn('---\nrunbook: {owner: sre, id: rb-one, environments: [dev]}\n---\n# T\n')).toBe('rb-one')
  expect(idIn('---\nid: site\nrunbook:\n  owner: sre\n---\n# T\n')).toBeUndefined()
  expect(idIn('title: T\nrunbook_id: "rb-b"\n')).toBe('rb-b')
  expect(idIn('runbook_id: b\n')).toBe('rb-b')
})

test('lines of the page count from the top of the file', () => {
  const { body, before } = bodyOf(page)
  expect(body.startsWith('\n# Disk')).toBe(true)
  expect(page.split('\n')[before + 1]).toBe('# Disk')
})

test('a place in the text leads to its step', () => {
  const lines = [11, 15, 15, 30]
  expect(stepsAt(lines, 14, 17)).toEqual([2, 3])
  expect(stepOf(lines, 5)).toBeUndefined()
  expect(stepOf(lines, 12)).toBe(1)
  expect(stepOf(lines, 20)).toBe(3)
})

test.each(['{"title":"X","runbook_id":"rb-x"}', '{runbook_id: rb-x}', '"runbook_id": rb-x'])('finds the ID in %s', (text) => {
  expect(idIn(text)).toBe('rb-x')
})
