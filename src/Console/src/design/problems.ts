import type { Problem } from '../api/request'

/** What is wrong with a form: at its fields, and what is about none of them. */
export interface FormProblems<F> {
  at: Partial<Record<keyof F, string>>
  other: string | null
}

interface Places<F> {
  /** Refusals that name no field, though they are about one. */
  ofCode?: Record<string, keyof F>
  /** The field that shows what the API says of another one. */
  ofName?: (name: string) => string
}

/** What the API said, at the fields that it is about; the rest for all of them. */
export function problemsOf<F extends object>(problem: Problem | undefined, fields: F, { ofCode = {}, ofName = (name) => name }: Places<F> = {}): FormProblems<F> {
  const at: FormProblems<F>['at'] = {}
  const other: string[] = []
  for (const [name, messages] of Object.entries(problem?.errors ?? {})) {
    const field = ofName(name)
    if (field in fields) at[field as keyof F] = messages.join('; ')
    else other.push(`${field}: ${messages.join('; ')}`)
  }
  const field = problem && ofCode[problem.code]
  if (field) at[field] = problem.message
  else if (problem && Object.keys(problem.errors).length === 0) other.push(problem.message)
  return { at, other: other.join('. ') || null }
}
