import { plain, sentence } from '../design/states'

const nouns: Record<string, string> = { session: 'run', hook: 'webhook', source: 'repository', kube_cluster: 'cluster', account: 'service account' }
const verbs: Record<string, string> = { put: 'save' }
const workerActions = new Set(['agent.ack', 'agent.preflight', 'agent.result'])

/** Describes an audit action in the console's terms, such as "Host: save" for `host.put`. */
export function describeAction(action: string): string {
  if (workerActions.has(action)) return action.replace('agent.', 'Worker: ')
  const [noun = '', ...rest] = action.split('.')
  const verb = rest.map((word) => verbs[word] ?? plain(word)).join(' ')
  return sentence(nouns[noun] ?? noun) + (verb && `: ${verb}`)
}

/** Reverses `describeAction`, so that a filter finds the words of the table. Any other text is returned as it is. */
export function toStoredAction(filter: string | undefined): string | undefined {
  const [, noun, verb] = /^([a-z ]+): ([a-z ]+)$/.exec(filter?.trim().toLowerCase() ?? '') ?? []
  if (noun === undefined || verb === undefined) return filter
  if (noun === 'worker' && workerActions.has(`agent.${verb}`)) return `agent.${verb}`
  const toStored = (names: Record<string, string>, text: string) => Object.keys(names).find((key) => names[key] === text) ?? text.replaceAll(' ', '_')
  return `${toStored(nouns, noun)}.${toStored(verbs, verb).replace(/^directive_/, 'directive.')}`
}

export const describeObject = (object: string): string =>
  object.replace(/^session:(?=\d+$)/, 'Run ').replace(/^(\d+)\/(\d+)$/, 'Run $1, step $2').replace(/^appr-(\d+)-\d+$/, 'Run $1, request $&')

/** Lets a filter name a run as the table does. */
export const toStoredObject = (filter: string | undefined): string | undefined => filter?.replace(/^run (?=\d+$)/i, 'session:')
