import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import { byExample, get, type Problem } from '../api/request'
import { CodeEditor } from '../editor/CodeEditor'
import type { Schema } from '../runbooks/schema'
import { completeRules, locateErrors } from './rulesJson'

interface Props {
  value: string
  onChange: (value: string) => void
  /** The API's response to the last attempt to save. */
  refused: Problem | undefined
  problem: string | undefined
}

async function fetchSchema(): Promise<Schema> {
  const { components } = await byExample<{ components: { schemas: Record<string, Schema> } }>(get('/openapi/v1.json'))
  return { ...components.schemas['HookRequest'], $defs: components.schemas }
}

export function RulesField({ value, onChange, refused, problem }: Props) {
  const schema = useQuery({ queryKey: ['schema', 'hook'], queryFn: fetchSchema, staleTime: Infinity }).data
  const errors = useMemo(() => locateErrors(value, refused?.errors ?? {}), [value, refused])
  return (
    <div className="field">
      <span className="label">Rules</span>
      <CodeEditor label="Rules" language="json" text={value} onChange={onChange} errors={errors} complete={(text, caret, isExplicit) => completeRules(schema, text, caret, isExplicit)} />
      <span className={problem ? 'wrong' : 'hint'} role={problem ? 'alert' : undefined} tabIndex={-1} aria-invalid={problem !== undefined}>
        {problem ?? 'A JSON array of rules, evaluated in order. Use {{/labels/…}} to insert a value from the alert. Press Ctrl+Space for suggestions.'}
      </span>
    </div>
  )
}
