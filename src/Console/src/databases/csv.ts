import type { SqlResultTable } from '../api/wire'

const byteOrderMark = '\uFEFF'

/** As in `cavra sql --csv`, NULL is an empty cell, and an apostrophe keeps a spreadsheet from running text as a formula. */
function formatCell(value: string | null): string {
  if (value === null) return ''
  if (/^[+-]?(\d+( \d+)*(\.\d+)?|\.\d+)(e[+-]?\d+)?$/i.test(value)) return value
  const text = /^([\t\r]|\s*[=+@-])/.test(value) ? `'${value}` : value
  return `"${text.replaceAll('"', '""')}"`
}

export function formatCsv({ columns, rows }: Pick<SqlResultTable, 'columns'> & { rows: (string | null)[][] }): string {
  const lines = [columns.map(({ name }) => name), ...rows].map((cells) => `${cells.map(formatCell).join(',')}\r\n`)
  return byteOrderMark + lines.join('')
}
