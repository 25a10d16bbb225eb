import { expect, it } from 'vitest'
import { countChanges, parsePreview, sortChanges } from './changes'

const parse = (...lines: string[]) => parsePreview(lines.join('\n'), (name) => name.startsWith('web-'))

it('keeps content that looks like a file header or a removed line', () => {
  const [change] = parse('web-1, web-2:', 'update /a', '--- /a', '+++ /a', '@@ -1,2 +1,1 @@', '--- /a', ' - item')
  expect(change).toMatchObject({ action: 'update', name: '/a', hosts: 'web-1, web-2' })
  expect(change!.lines.map((line) => line.kind)).toEqual(['meta', 'removed', 'context'])
})

it('lists a rename as a change of its own', () => {
  expect(parse('update /a', 'rename /b to /b.old').map((change) => change.action)).toEqual(['update', 'rename'])
})

it('keeps text in other formats', () => {
  expect(parse('spec:', '  + bucket')[0]!.lines).toEqual([
    { kind: 'context', text: 'spec:' },
    { kind: 'added', text: '  + bucket' },
  ])
})

it('lists warnings and deletions first without reordering the changes to one object', () => {
  const changes = [...parse('update /a', 'create /b', 'delete /b', 'restart service web'), ...parse('Warning: not previewed')]
  expect(sortChanges(changes).map((change) => change.action)).toEqual(['', 'create', 'delete', 'update', 'restart'])
})

it('counts a file once, however many hosts change it', () => {
  expect(countChanges(parse('web-1:', 'update /a', 'web-2:', 'update /a', 'delete /b'))).toEqual([
    ['delete', 1],
    ['update', 1],
  ])
})
