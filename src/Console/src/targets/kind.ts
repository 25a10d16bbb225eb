import type { NamedValue } from '../api/wire'

/** What every kind of target in the inventory has. */
export interface Target {
  name: string
  environment: string
  labels: Record<string, string>
  version: number
  updated_at: string
  updated_by: string
}

/** Names what a step or command runs on. For hosts, the name is a list of names and selectors. */
export interface TargetReference {
  kind: string
  name: string
}

/** The fields in which the steps of plans, approvals and runs name their target. */
export interface TargetedStep {
  target?: TargetReference | null | undefined
  hosts?: readonly (string | { host: string })[] | null | undefined
  fields?: readonly { name: string; value: string }[] | null | undefined
}

/** The fields in which a typed command names its target. */
export interface CommandTargetFields {
  /** `KIND/NAME`, for a kind without a field of its own. */
  target?: string
  hosts?: string[]
  cluster?: string
  database?: string
}

export interface TargetSuggestion {
  value: string
  description: string
}

/** How steps and typed commands refer to the targets of a kind. */
export interface TargetUsage {
  /** The placeholder of the command box. */
  exampleCommand: string
  /** The code of the refusal for a target that is not in the run's environment. */
  invalidTargetCode: string
  /** The prefix of lock names that only repeat a step's fields. */
  redundantLockPrefix?: string
  /** Returns the name of the step's target, if it is of this kind. A kind that uses the shared field `target` omits this and the next member. */
  readName?: (step: TargetedStep) => string | undefined
  toCommandFields?: (name: string) => CommandTargetFields
  /** Rewrites the displayed fields of a step on such a target. */
  describeFields?: (fields: readonly NamedValue[]) => NamedValue[]
}

/** A field in `definitions.json`, which is generated from the server's field definitions. */
export interface FieldDefinition {
  name: string
  /** One of text, credential, flag, integer, choice, list and map. */
  type: string
  isRequired: boolean
  /** Whether the kind's own details cover the field. Any other field gets a line when it is set. */
  isInSummary: boolean
  /** The form's value for a new target. */
  initial: string
  choices: string[]
  description: string
}

/** A form's values as text, by field name. */
export type FormValues = Record<string, string>

/** Overrides how a form presents a field. By default, the label and the hint come from its definition. */
export interface FieldInput {
  label?: string
  hint?: string | ((values: FormValues) => string | undefined) | undefined
  /** Whether the input has several lines, or how many. A list on one line is separated by commas. */
  lines?: boolean | number
  /** The texts for a flag that is off and on. */
  flagTexts?: readonly [off: string, on: string]
  /** The texts of the choices, by value. */
  choiceTexts?: Record<string, string>
  /** Omits an empty list from the request, because it would replace the server's default. */
  hasServerDefault?: boolean
  /** A hidden field is not sent. */
  isVisible?: (values: FormValues) => boolean
  /** Returns the value to send if the field is empty. */
  getDefault?: (values: FormValues) => string | undefined
}

/** A kind of target: its fields, its form's layout, its pages and its API. */
export interface TargetKind<T extends Target> extends TargetUsage {
  /** The kind's name in the API and in sentences. */
  noun: string
  /** Returns the values of other fields that follow from an edit. */
  deriveValues?: (field: string, text: string) => FormValues | undefined
  /** The title of the list. */
  title: string
  listPath: '/hosts' | '/clusters' | '/databases' | '/clouds'
  itemPath: '/hosts/$name' | '/clusters/$name' | '/databases/$name' | '/clouds/$name'
  /** The query keys that change notifications invalidate. */
  listKey: string
  itemKey: string
  fields: readonly FieldDefinition[]
  /** The fields that the kind's own details cover, in addition to those that the server marks. */
  summaryFields?: readonly string[]
  nameHint?: string
  /** A collapsible section stays closed until one of its fields has a value or an error. */
  sections: readonly { title: string; isCollapsible?: boolean; inputs: Record<string, FieldInput> }[]
  /** The fields that refusals are about when they name none. */
  fieldByErrorCode: Record<string, string>
  /** The kind's path in the API. */
  collection: 'hosts' | 'kube-clusters' | 'databases' | 'clouds'
  describeRemoval(target: T): string
  list: (limit: number, signal?: AbortSignal) => Promise<T[]>
  load: (name: string, signal: AbortSignal) => Promise<T>
  save: (name: string, body: Record<string, unknown>) => Promise<T>
  remove: (name: string) => Promise<unknown>
}
