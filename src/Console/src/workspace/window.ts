export const rowHeight = 24

// Browsers cut elements that are higher than some 17 to 33 million pixels; a million rows are 24.
export const highest = 12_000_000

/** Which rows are seen when a scroll container stands at `top`. Beyond the highest element, positions are scaled: its end is still the last row. */
export function windowOf(rows: number, top: number, height: number): { first: number; last: number; offset: number; total: number } {
  const real = rows * rowHeight
  const total = Math.min(real, highest)
  const range = Math.max(1, total - height)
  const exact = real <= highest ? top : (Math.min(top, range) / range) * (real - height)
  const first = Math.max(0, Math.floor(exact / rowHeight) - 5)
  return { first, last: Math.min(rows, Math.ceil((exact + height) / rowHeight) + 5), offset: top - exact + first * rowHeight, total }
}

/** Where one stands at the last row. */
export const endOf = (rows: number, height: number): number => Math.max(0, Math.min(rows * rowHeight, highest) - height)

/** Where to scroll so that a row stands in the middle. */
export function topOf(row: number, rows: number, height: number): number {
  const real = rows * rowHeight
  const wanted = Math.max(0, Math.min(real - height, row * rowHeight - height / 2))
  return real <= highest ? wanted : (wanted / Math.max(1, real - height)) * (highest - height)
}
