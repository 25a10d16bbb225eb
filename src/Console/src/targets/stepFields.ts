import type { TargetedStep } from './kind'

/** Returns the name in one of a step's displayed fields. Any text after the name describes the target. */
export function readNameField(step: TargetedStep, fieldName: string): string | undefined {
  const field = step.fields?.find(({ name }) => name === fieldName)
  return field?.value.split(/\s/)[0]
}
