import { useState } from 'react'
import type { RunbookInput } from '../api/shapes'
import { UserText } from '../workspace/UserText'
import { FileInput } from './FileInput'
import { isSecret } from './values'

export { valuesOf } from './values'

interface Props {
  inputs: RunbookInput[]
  given: Record<string, string>
  onChange: (given: Record<string, string>) => void
  /** Names of the files that the session had which is started again. */
  files?: Record<string, string | undefined>
}

const secretHint = 'Secret: nobody can see this value, not even approvers.'

/** A form from the runbook's declared inputs. The API checks them; the pattern here only says so earlier. */
export function Inputs({ inputs, given, onChange, files = {} }: Props) {
  return inputs.map((input) => {
    const id = `input-${input.name}`
    const value = given[input.name] ?? ''
    const wrong = value !== '' && !fits(input, value)
    const file = value === '' ? files[input.name] : undefined
    const hint = [input.description, input.type === 'list' && 'One item per line.', isSecret(input) && secretHint].filter(Boolean).join(' ')
    return (
      <div key={input.name} className="field">
        <label htmlFor={id}>
          {input.title ?? input.name}
          {!input.required && input.default !== undefined && ' (optional)'}
        </label>
        <Control id={id} input={input} value={value} wrong={wrong} onChange={(text) => onChange({ ...given, [input.name]: text })} />
        {file && (
          <span className="wrong">
            The previous run used <UserText>{file}</UserText>. Select the file again.
          </span>
        )}
        <span id={`${id}-hint`} className={wrong ? 'wrong' : 'hint'}>
          {wrong ? `Must match ${input.pattern ?? input.type ?? ''}` : hint}
        </span>
      </div>
    )
  })
}

interface ControlProps {
  id: string
  input: RunbookInput
  value: string
  wrong: boolean
  onChange: (text: string) => void
}

function Control({ id, input, value, wrong, onChange }: ControlProps) {
  // A field of one line would hide where a text breaks. It stays what it was while somebody types.
  const [tall] = useState(input.type === 'list' || value.includes('\n'))
  const field = { id, 'aria-describedby': `${id}-hint`, value }
  if (input.type === 'file') return <FileInput id={id} value={value} onChange={onChange} />
  if (input.enum || input.type === 'boolean') {
    const options = (input.enum ?? [true, false]).map(String)
    return (
      <select {...field} className="input" onChange={(e) => onChange(e.target.value)}>
        <option value="">{input.default === undefined ? 'Select…' : `Default (${String(input.default)})`}</option>
        {options.map((one) => (
          <option key={one}>{one}</option>
        ))}
        {value !== '' && !options.includes(value) && <option value={value}>{value} (no longer available)</option>}
      </select>
    )
  }
  const placeholder = input.default === undefined ? '' : String(input.default)
  const text = { ...field, className: 'input mono', 'aria-invalid': wrong, placeholder }
  if (isSecret(input)) return <input {...text} type="password" autoComplete="new-password" onChange={(e) => onChange(e.target.value)} />
  if (tall) return <textarea {...text} onChange={(e) => onChange(e.target.value)} />
  return <input {...text} type={isNumber(input) ? 'number' : 'text'} onChange={(e) => onChange(e.target.value)} />
}

const isNumber = (input: RunbookInput) => input.type === 'integer' || input.type === 'number'

function fits(input: RunbookInput, value: string): boolean {
  // A schedule's form starts with the stored value, which only the server can open.
  if (value.startsWith('cavra-sealed:')) return true
  if (isNumber(input)) return Number.isFinite(Number(value))
  // The pattern is one for each item.
  if (!input.pattern || input.type === 'list' || input.type === 'file') return true
  try {
    return new RegExp(`^(?:${input.pattern})$`, 'u').test(value)
  } catch {
    // .NET's patterns know more than JavaScript's; the API decides.
    return true
  }
}
