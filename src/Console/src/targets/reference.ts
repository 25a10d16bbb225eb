import type { CommandTargetFields, TargetedStep, TargetReference } from './kind'
import { defaultKind, findKind, targetKinds } from './kinds'

/** Returns the step's target, or undefined if it has none. The first three kinds have fields of their own, and all others share `target`. */
export function findTarget(step: TargetedStep): TargetReference | undefined {
  if (step.target) return step.target
  for (const kind of targetKinds) {
    const name = kind.readName(step)
    if (name) return { kind: kind.noun, name }
  }
  return undefined
}

/** Returns the fields that send a typed command to the target. */
export function toCommandFields(target: TargetReference): CommandTargetFields {
  const kind = findKind(target.kind)
  if (!kind) return { target: `${target.kind}/${target.name}` }
  return kind.toCommandFields(target.name)
}

/** Reads `KIND:NAME`, or else host names and selectors. An empty name is a worker's sandbox. */
export function parseTarget(text: string): TargetReference {
  const [, kind, name] = /^([a-z][\w-]*):\s*(\S+)$/.exec(text.trim()) ?? []
  if (kind && name) return { kind, name }
  return { kind: defaultKind.noun, name: text }
}

/** Returns the text that `parseTarget` reads. */
export function formatTarget({ kind, name }: TargetReference): string {
  if (kind === defaultKind.noun) return name
  return `${kind}:${name}`
}

/** Names a target in a sentence, such as "cluster prod-eu". */
export function describeTarget({ kind, name }: TargetReference): string {
  if (kind === defaultKind.noun) return name
  return `${kind} ${name}`
}
