import type { ReactNode } from 'react'
import { Field } from '../design/Form'

interface DatabaseChoiceProps {
  names: readonly string[]
  environment: string | undefined
  value: string
  onChange: (name: string) => void
}

/** Selects one of an environment's databases. */
export function DatabaseChoice({ names, environment, value, onChange }: DatabaseChoiceProps): ReactNode {
  const hint = names.length === 0 ? `The inventory has no database in ${environment}.` : undefined
  const choices = ['', ...names].map((name) => [name, name || 'Select a database'] as const)
  return <Field label="Database" hint={hint} choices={choices} value={value} onChange={onChange} />
}
