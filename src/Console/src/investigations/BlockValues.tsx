import { useState } from 'react'
import type { BlockPlaceholder } from '../api/wire'
import { Field } from '../design/Form'
import { Wrong } from '../design/Mark'
import { useNotebookChange } from './useNotebook'

interface Props {
  id: number
  placeholders: readonly BlockPlaceholder[]
  /** Reports whether the form has values that are not saved, and that the command therefore does not contain. */
  onDirty: (isDirty: boolean) => void
}

function describePlaceholder(placeholder: BlockPlaceholder): string | undefined {
  if (placeholder.is_answered && placeholder.value === '') return 'No value set. The placeholder stays unchanged in the command.'
  if (placeholder.is_secret) return placeholder.is_answered ? 'Saved. Enter a new value to replace it.' : 'Secret. It is stored encrypted and never shown.'
  if (placeholder.is_answered) return undefined
  return placeholder.set_by_block ? `Block ${placeholder.set_by_block} sets this variable when it runs.` : 'Leave empty to keep the placeholder unchanged in the command.'
}

/** The form for a block's placeholders. A saved value applies to every block that has the same placeholder. */
export function BlockValues({ id, placeholders, onDirty }: Props) {
  const [typed, setTyped] = useState(new Map<string, string>())
  const change = useNotebookChange(id)
  const unsaved = placeholders.filter((p) => !p.is_answered || typed.has(p.name))
  const update = (values: Map<string, string>) => {
    setTyped(values)
    onDirty(values.size > 0)
  }
  return (
    <form
      onSubmit={(e) => {
        e.preventDefault()
        const values = unsaved.map(({ name, is_secret }) => ({ name, value: is_secret ? (typed.get(name) ?? '') : (typed.get(name) ?? '').trim() }))
        change.mutate({ values }, { onSuccess: () => update(new Map()) })
      }}
    >
      <div className="notebook-form">
        {placeholders.map((p) => (
          <Field
            key={p.name}
            label={p.text === '***' ? p.name : p.text}
            mono
            type={p.is_secret ? 'password' : 'text'}
            value={typed.get(p.name) ?? p.value ?? ''}
            hint={describePlaceholder(p)}
            onChange={(value) => update(new Map(typed).set(p.name, value))}
          />
        ))}
        {unsaved.length > 0 && (
          <button type="submit" className="button" disabled={change.isPending}>
            Save values
          </button>
        )}
      </div>
      <Wrong>{change.error?.message}</Wrong>
    </form>
  )
}
