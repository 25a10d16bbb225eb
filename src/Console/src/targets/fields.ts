import type { Problem } from '../api/request'
import { type FormProblems, problemsOf } from '../design/problems'
import type { FieldDefinition, FieldInput, FormValues, Target, TargetKind } from './kind'

export const environments = ['dev', 'staging', 'prod'] as const

/** A field's definition, with its place and wording in the form. */
export interface FormField extends FieldDefinition, FieldInput {
  label: string
}

export interface FormSectionFields {
  title: string
  isCollapsible: boolean
  fields: FormField[]
}

const formatLabel = (name: string): string => name.charAt(0).toUpperCase() + name.slice(1).replaceAll('_', ' ')

const formatEntries = (entries: object): string[] => Object.entries(entries).map(([key, value]) => `${key}=${String(value)}`)

export const formatLabels = (target: Target): string => formatEntries(target.labels).join(', ')

const readValue = (target: Target, name: string): unknown => (target as unknown as Record<string, unknown>)[name]

function formatValue(value: unknown, separator: string): string {
  if (Array.isArray(value)) return value.join(separator)
  return typeof value === 'object' && value !== null ? formatEntries(value).join(separator) : String(value)
}

function toFormField(definition: FieldDefinition, input: FieldInput = {}): FormField {
  const canBeEmpty = !definition.isRequired && definition.initial === ''
  const label = formatLabel(definition.name) + (canBeEmpty ? ' (optional)' : '')
  return { ...definition, label, hint: definition.description, lines: definition.type === 'list' || definition.type === 'map', ...input }
}

/** Returns the form's sections. A field that the kind does not place goes to the last one. */
export function listSections<T extends Target>(kind: TargetKind<T>): FormSectionFields[] {
  const unplaced = kind.fields.filter((field) => !kind.sections.some((section) => field.name in section.inputs))
  return kind.sections.map(({ title, isCollapsible = false, inputs }, index) => {
    const placed = Object.keys(inputs).flatMap((name) => kind.fields.filter((field) => field.name === name))
    const fields = index === kind.sections.length - 1 ? [...placed, ...unplaced] : placed
    return { title, isCollapsible, fields: fields.map((field) => toFormField(field, inputs[field.name])) }
  })
}

const listFields = <T extends Target>(kind: TargetKind<T>): FormField[] => listSections(kind).flatMap((section) => section.fields)

export const isVisible = (field: FormField, values: FormValues): boolean => field.isVisible?.(values) ?? true

/** Returns the form's values for a target, or for a new one. */
export function toFormValues<T extends Target>(kind: TargetKind<T>, target?: T): FormValues {
  const fields = listFields(kind)
  const values: FormValues = { name: target?.name ?? '' }
  for (const field of fields) {
    const stored = target && readValue(target, field.name)
    values[field.name] = formatValue(stored ?? field.initial, field.lines ? '\n' : ', ')
  }
  // A hidden field holds a value that the server filled in, which must not appear when the field is revealed.
  for (const field of fields.filter((candidate) => !isVisible(candidate, values))) values[field.name] = field.initial
  return values
}

function splitList(text: string, field: FormField): string[] {
  const items = text.split(field.lines ? '\n' : /[\s,]/)
  return items.map((item) => item.trim()).filter((item) => item !== '')
}

function parseEntry(line: string): [string, string] {
  const [key = '', ...value] = line.split('=')
  return [key.trim(), value.join('=').trim()]
}

/** Returns undefined for a default, which the server applies. The API reports malformed values. */
function parseValue(field: FormField, text: string): unknown {
  const trimmed = text.trim()
  switch (field.type) {
    case 'list': {
      const items = splitList(text, field)
      return items.length === 0 && field.hasServerDefault ? undefined : items
    }
    case 'map':
      return Object.fromEntries(splitList(text, field).map(parseEntry))
    case 'flag':
      return text === 'true' ? true : undefined
    case 'choice':
      return field.isRequired || text !== field.initial ? text : undefined
    case 'integer':
      return /^\d+$/.test(trimmed) ? Number(trimmed) : trimmed || undefined
    default:
      if (trimmed === '') return undefined
      return field.lines ? text : trimmed
  }
}

/** Builds the request that saves a target. `version` is the version to replace, or 0 to add the target. */
export function toRequestBody<T extends Target>(kind: TargetKind<T>, values: FormValues, version: number, opened = values): Record<string, unknown> {
  const body: Record<string, unknown> = { version }
  for (const field of listFields(kind).filter((candidate) => isVisible(candidate, values))) {
    // Clearing a list selects its default. One that was already empty stays so, because the default can grant access.
    const hasServerDefault = !!field.hasServerDefault || (field.initial !== '' && opened[field.name] !== '')
    body[field.name] = parseValue({ ...field, hasServerDefault }, values[field.name] ?? '') ?? field.getDefault?.(values)
  }
  return body
}

/** Assigns the errors of a refusal to the form's fields. */
export const assignErrors = <T extends Target>(kind: TargetKind<T>, refusal: Problem | undefined, values: FormValues): FormProblems<FormValues> =>
  problemsOf(refusal, values, { ofCode: kind.fieldByErrorCode })

/** Returns the label and text of each field that is set and that the kind's own summary does not cover. */
export function listDetails<T extends Target>(kind: TargetKind<T>, target: T): [label: string, text: string][] {
  const details: [string, string][] = []
  for (const field of kind.fields.filter((candidate) => !candidate.isInSummary && !kind.summaryFields?.includes(candidate.name))) {
    const value = readValue(target, field.name) ?? false
    const text = value === true ? 'yes' : formatValue(value, ', ')
    // A space after each comma lets a long list wrap.
    if (value !== false && text !== '') details.push([formatLabel(field.name), text.replace(/,(?! )/g, ', ')])
  }
  return details
}
