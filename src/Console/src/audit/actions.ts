import { plain, sentence } from '../design/states'

const nouns: Record<string, string> = { session: 'run', hook: 'webhook', source: 'repository', kube_cluster: 'cluster', account: 'service account' }
const verbs: Record<string, string> = { put: 'save' }

/** Describes an audit action in the console's terms, such as "Host: save" for `host.put`. */
export function describeAction(action: string): string {
  const [noun = '', ...rest] = action.split('.')
  const verb = rest.map((word) => verbs[word] ?? plain(word)).join(' ')
  return sentence(nouns[noun] ?? noun) + (verb && `: ${verb}`)
}
