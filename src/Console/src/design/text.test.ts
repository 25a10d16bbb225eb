import { describe, expect, it } from 'vitest'
import commandLines from './command-lines.json'
import { commandLine, countdown, duration, visible } from './text'

describe('text from outside', () => {
  it('shows characters that would reorder or hide others by number', () => {
    expect(visible('rm \u202Etxt.fdp')).toEqual([
      { text: 'rm ', odd: false },
      { text: 'U+202E', odd: true },
      { text: 'txt.fdp', odd: false },
    ])
    expect(visible('a\u200Bb').map((p) => p.odd)).toEqual([false, true, false])
    expect(visible('a\u001B[2Jb').map((p) => p.text)).toEqual(['a', 'U+001B', '[2Jb'])
  })
  it('leaves ordinary text of any language alone', () => {
    for (const text of ['größer', '日本語\n', 'שלום', '\tkey: value']) expect(visible(text)).toEqual([{ text, odd: false }])
  })
})

describe('commandLine', () => {
  it('quotes what a shell would split or read', () => {
    expect(commandLine(['/bin/echo', 'a b', "it's", '$HOME', ''])).toBe(`/bin/echo 'a b' 'it'\\''s' '$HOME' ''`)
    expect(commandLine('echo a | wc')).toBe('echo a | wc')
  })

  it.each(commandLines)('shows $line as the server and the CLI do', ({ argv, line }) => {
    expect(commandLine(argv)).toBe(line)
  })
})

describe('times', () => {
  it('are short at every size', () => {
    expect([12, 4200, 59_900, 185_000, 7_800_000, 400_000_000].map(duration)).toEqual(['12ms', '4.2s', '59s', '3m 05s', '2h 10m', '4 days'])
    expect([599, 3723, -5].map(countdown)).toEqual(['9m 59s', '1h 02m', '0s'])
  })
})
