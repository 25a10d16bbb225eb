import { describe, expect, it } from 'vitest'
import { highest, rowHeight, topOf, windowOf } from './window'

describe('windowOf', () => {
  it('shows what is in sight and a little around', () => {
    expect(windowOf(1000, 240, 480)).toEqual({ first: 5, last: 35, offset: 120, total: 24_000 })
    expect(windowOf(3, 0, 380)).toMatchObject({ first: 0, last: 3, offset: 0 })
  })
  it('reaches the first and the last of a million rows', () => {
    const rows = 1_000_000
    expect(windowOf(rows, 0, 500).first).toBe(0)
    const end = windowOf(rows, highest - 500, 500)
    expect(end.last).toBe(rows)
    // The last row ends where the element ends.
    expect(end.offset + (rows - end.first) * rowHeight).toBeCloseTo(highest, 3)
  })
  it('finds each row again where topOf says', () => {
    for (const rows of [1000, 1_000_000]) {
      for (const row of [0, 17, 499, rows - 1]) {
        const { first, last } = windowOf(rows, topOf(row, rows, 400), 400)
        expect(row).toBeGreaterThanOrEqual(first)
        expect(row).toBeLessThan(last)
      }
    }
  })
})
