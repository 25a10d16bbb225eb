import { expect, it } from 'vitest'
import examples from './script-inputs.json'
import { commandLine } from './text'

it.each(examples)('shows $name as the CLI does', ({ script, shown }) => {
  expect(commandLine(script)).toBe(shown ?? script)
})
