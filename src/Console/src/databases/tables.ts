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

export function readRowChange({ change }: SqlResultTable): { action: string; name: string; total: number } | undefined {
  if (!change) return undefined
  const participle = Object.keys(actions).find((word) => actions[word] === change.action)
  const name = change.by_others ? `${change.table} (already ${participle} by others)` : change.table
  return { action: change.action, name, total: change.count }
}

export const isCountTable = (table: SqlResultTable): boolean => !!table.is_summary

/** Adds up the deleted, updated and inserted rows of all tables. */
export const sumCounts = ({ columns, rows }: SqlResultTable): [action: string, total: number][] =>
  columns
    .map(({ name }, index): [string, number] => [actions[name] ?? '', rows.reduce((sum, row) => sum + Number(row[index]), 0)])
    .filter(([action, total]) => action && total > 0)
