import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import type { Problem } from '../api/request'
import { CredentialPicker } from '../credentials/CredentialPicker'
import { useDraft, useDraftState } from '../design/drafts'
import { Field, FormDialog, FormSection } from '../design/Form'
import { assignErrors, type FormField, isVisible, listSections, toFormValues, toRequestBody } from './fields'
import type { FormValues, Target, TargetKind } from './kind'

interface TargetFormProps<T extends Target> {
  kind: TargetKind<T>
  /** The target to edit. Omit it to add one. */
  target?: T
  onClose: () => void
  onDone: (target: T) => void
}

/** Adds or edits a target. The inputs follow from the kind's fields. */
export function TargetForm<T extends Target>({ kind, target: current, onClose, onDone }: TargetFormProps<T>) {
  const queries = useQueryClient()
  const draft = useDraft(`${kind.noun}/${current?.name ?? ''}`, current)
  const target = draft.opened
  const [values, setValues] = useDraftState(draft, 'values', () => toFormValues(kind, target))
  const [refusal, setRefusal] = useState<Problem>()
  const errors = assignErrors(kind, refusal, values)
  const name = values['name']?.trim() ?? ''
  const bind = (field: string): Binding => ({
    value: values[field] ?? '',
    problem: errors.at[field],
    onChange: (value) => setValues((earlier) => ({ ...earlier, [field]: value, ...kind.deriveValues?.(field, value) })),
  })
  const isUntouched = (field: FormField) => values[field.name] === field.initial && !errors.at[field.name]
  const save = async () => {
    const saved = await kind.save(name, toRequestBody(kind, values, target?.version ?? 0, toFormValues(kind, target)))
    void queries.invalidateQueries({ queryKey: [kind.listKey] })
    queries.setQueryData([kind.itemKey, saved.name], saved)
    onDone(saved)
  }
  return (
    <FormDialog
      draft={draft}
      wide
      title={target ? `Edit ${target.name}` : `Add ${kind.noun}`}
      verb={target ? 'Save' : 'Add'}
      isReady={name !== ''}
      problem={errors.other}
      save={save}
      onRefused={setRefusal}
      onClose={onClose}
    >
      {listSections(kind).map(({ title, isCollapsible, fields }, index) => (
        <FormSection key={title} title={title} collapsed={isCollapsible ? fields.every(isUntouched) : undefined}>
          {index === 0 && !target && <Field label="Name" hint={kind.nameHint} mono first {...bind('name')} />}
          {fields
            .filter((field) => isVisible(field, values))
            .map((field) => (
              <Input key={field.name} field={field} values={values} binding={bind(field.name)} />
            ))}
        </FormSection>
      ))}
    </FormDialog>
  )
}

interface Binding {
  value: string
  problem: string | undefined
  onChange: (value: string) => void
}

function Input({ field, values, binding }: { field: FormField; values: FormValues; binding: Binding }) {
  const hint = typeof field.hint === 'function' ? field.hint(values) : field.hint
  if (field.type === 'credential') return <CredentialPicker label={field.label} hint={hint} environment={values['environment']} {...binding} />
  return <Field label={field.label} hint={hint} choices={listChoices(field)} lines={field.lines} mono {...binding} />
}

function listChoices(field: FormField): [value: string, text: string][] | undefined {
  if (field.type === 'choice') return field.choices.map((choice) => [choice, field.choiceTexts?.[choice] ?? choice])
  if (field.type !== 'flag') return undefined
  const [off, on] = field.flagTexts ?? ['No', 'Yes']
  return [
    ['false', off],
    ['true', on],
  ]
}
