// The console's part of `PhraseFallback`, and its only code that reads the server's sentences. It shortens and groups stored text for display.
// Text that it does not recognize is shown whole. A label, a state or an action needs a field instead.

/** Removes the exit code from a failure's detail, for views that already show it. */
export const beyondExit = (detail: string | null | undefined): string | undefined =>
  detail?.replace(/^(?:([\w.-]+: )exit code \d+, expected 0: |exit code \d+, expected 0(?:: )?)/, '$1').trim() || undefined

/** A row of a host's history has no label. */
export const formatStepName = (name: string): string => name.replace(/^What would change: /, 'Preview: ')

const stepMention = /(?:(?<=^|[.:] )Steps?|(?<=\b(?:for|of|to|inputs,) )step) (\d+(?:, \d+)*)\b( \([^()]*\))?/g

interface NamedStep {
  step_number: number
  name: string
  label?: string | null | undefined
}

/** Replaces the step numbers in a plan's reason, problem or warning, if they count steps that Cavra has added. */
export const nameSteps = (text: string, steps: readonly NamedStep[]): string =>
  text.replaceAll(stepMention, (mention, numbers: string, remark: string | undefined) => {
    const named = numbers.split(', ').map((number) => steps.find((step) => step.step_number === Number(number)))
    if (named.some((step) => !step?.label)) return mention
    const names = [...new Set(named.map((step) => `“${step!.label}”`))].join(', ')
    return !remark || remark === ` (${named.at(-1)!.name})` ? names : names + remark
  })

export const readNoRollbackReason = (description: string): string => /^Nothing undoes it: (.*)/s.exec(description)?.[1] ?? ''

export const removeCliHint = (detail: string): string => detail.replace(/ For details, run .*/, '')

/** The API's field errors have no subject, such as "is required". Adds one, so that the error reads as a sentence below its field. */
export const completeProblem = (problem: string): string => (/^(is|must|cannot) /.test(problem) ? `This field ${problem}` : problem)

/** Whether a preview's output counts rows. Approvals are bound to this text, so its wording is fixed. */
export const countsRows = (output: string): boolean => /^(delete|update|insert|create) .+: [\d,]+ rows?$/m.test(output)

/** Reads the line that starts a change in a preview's output, such as `update /etc/app.conf`. */
export function readChangeHeading(line: string): { action: string; name: string } | undefined {
  const heading = /^(delete|evict|update|create|insert|rename|unchanged) (\S.*)$/.exec(line) ?? /^([a-z-]+) (service \S+)$/.exec(line)
  return heading ? { action: heading[1]!, name: heading[2]! } : undefined
}

/** Reads the line that lists the hosts with the same preview, such as `web-1, web-2 and 3 more:`. */
export const readFirstHost = (line: string): string | undefined => /^([\w.-]+)(?:, [\w.-]+)*(?: and \d+ more)?:$/.exec(line)?.[1]

/** Splits the name of a step in a rolling update, `NAME (HOSTS)`. Both parts are empty for other names. */
export function splitBatchName(name: string): { baseName: string; firstHost: string } {
  const [, baseName = '', firstHost = ''] = /^(.*) \(([^\s,()]+)[^()]*\)$/.exec(name) ?? []
  return { baseName, firstHost }
}
