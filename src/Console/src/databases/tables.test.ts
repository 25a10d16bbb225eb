import { expect, it } from 'vitest'
import type { SqlResultPage, SqlResultTable } from '../api/wire'
import { joinTables, readRowChange } from './tables'

const table = (title: string | null, rows: string[][], continues = false): SqlResultTable =>
  ({ title, columns: [{ name: '±', type: 'text' }], rows, continues, truncated: false })

it('joins an old and a new row that are on different pages', () => {
  const pages = [{ tables: [table('a: 1 updated', [['-']])] }, { tables: [table(null, [['+']], true), table('b: 1 deleted', [['-']])] }]
  expect(joinTables(pages as SqlResultPage[])).toEqual([table('a: 1 updated', [['-'], ['+']]), table('b: 1 deleted', [['-']])])
})

it('does not take a query result for a diff', () => {
  expect(readRowChange(table(null, [['-']]))).toBeUndefined()
  const change = { table: 'public.a', action: 'delete', count: 1200, by_others: false }
  expect(readRowChange({ ...table('Any title', []), change })).toEqual({ action: 'delete', name: 'public.a', total: 1200 })
})
