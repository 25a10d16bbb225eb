import { expect, test } from 'vitest'
import { formatCsv } from './csv'

test.each([
  [null, ''],
  ['', '""'],
  ['-1.5', '-1.5'],
  ['+49 30 123', '+49 30 123'],
  ['a,"b"\n', '"a,""b""\n"'],
  [' =1+1', `"' =1+1"`],
  ['-1+A1', `"'-1+A1"`],
])('writes %j as %j', (value, cell) => {
  expect(formatCsv({ columns: [{ name: 'a', type: 'text' }], rows: [[value]] })).toBe(`\uFEFF"a"\r\n${cell}\r\n`)
})
