import type { SqlResultPage, SqlResultTable } from '../api/wire'

/** Joins the tables that continue from one page to the next. */
export function joinTables(pages: readonly SqlResultPage[]): SqlResultTable[] {
  const tables: SqlResultTable[] = []
  for (const table of pages.flatMap((page) => page.tables)) {
    const start = table.continues ? tables.pop() : undefined
    tables.push(start ? { ...start, rows: start.rows.concat(table.rows), truncated: table.truncated } : table)
  }
  return tables
}

const actions: Record<string, string> = { deleted: 'delete', updated: 'update', inserted: 'insert' }

/** Reads a title such as `public.orders: 2 updated`. The result of a query has no title, so it cannot pass for a diff. */
export function readRowChange({ title, columns }: SqlResultTable): { action: string; name: string; total: number } | undefined {
  const [, table, total, verb, byOthers] = /^(.*): ([\d,]+) (deleted|updated|inserted)( by others since)?$/s.exec(title ?? '') ?? []
  const name = byOthers ? `${table} (already ${verb} by others)` : table
  return verb && columns[0]?.name === '±' ? { action: actions[verb]!, name: name!, total: Number(total!.replaceAll(',', '')) } : undefined
}

export const isCountTable = (table: SqlResultTable): boolean => table.title === 'Changed rows'

/** Adds up the deleted, updated and inserted rows of all tables. */
export const sumCounts = ({ columns, rows }: SqlResultTable): [action: string, total: number][] =>
  columns
    .map(({ name }, index): [string, number] => [actions[name] ?? '', rows.reduce((sum, row) => sum + Number(row[index]), 0)])
    .filter(([action, total]) => action && total > 0)
