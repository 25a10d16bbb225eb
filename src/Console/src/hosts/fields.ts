import type { BodyOf, Problem } from '../api/request'
import type { Host } from '../api/shapes'
import { type FormProblems, problemsOf as atFields } from '../design/problems'

export const environments = ['dev', 'staging', 'prod'] as const

/** A host as it is typed. */
export interface HostFields {
  name: string
  address: string
  port: string
  user: string
  environment: string
  key_credential: string
  certificate: string
  login_from: string
  key_exchange: string
  login_profile: string
  jump_host: string
  become_method: string
  become_credential: string
  host_keys: string
  labels: string
}

export const fieldsOf = (host?: Host): HostFields => ({
  name: host?.name ?? '',
  address: host?.address ?? '',
  port: String(host?.port ?? 22),
  user: host?.user ?? '',
  environment: host?.environment ?? 'dev',
  key_credential: host?.key_credential ?? '',
  certificate: host?.certificate ? 'yes' : 'no',
  login_from: host?.login_from ?? '',
  key_exchange: host?.key_exchange ?? '',
  login_profile: host?.login_profile ? 'yes' : 'no',
  jump_host: host?.jump_host ?? '',
  become_method: host?.become_method ?? 'sudo',
  become_credential: host?.become_credential ?? '',
  host_keys: (host?.host_keys ?? []).join('\n'),
  labels: Object.entries(host?.labels ?? {})
    .map(([name, value]) => `${name}=${value}`)
    .join('\n'),
})

const linesOf = (text: string) =>
  text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '')

/** The body of the request. What is not a number or a label goes as it is: the API says what is wrong with it. `version` is the one that is replaced, 0 to add. */
export function bodyOf(fields: HostFields, version: number): BodyOf<'put', '/api/v1/hosts/{id}'> {
  const port = fields.port.trim()
  return {
    address: fields.address.trim() || fields.name.trim(),
    port: port === '' ? undefined : /^\d+$/.test(port) ? Number(port) : (port as never),
    user: fields.user.trim(),
    environment: fields.environment,
    key_credential: fields.key_credential.trim() || undefined,
    certificate: fields.certificate === 'yes' || undefined,
    login_from: fields.login_from.trim() || undefined,
    key_exchange: fields.key_exchange.trim() || undefined,
    login_profile: fields.login_profile === 'yes' || undefined,
    jump_host: fields.jump_host.trim() || undefined,
    become_method: fields.become_method === 'sudo' ? undefined : fields.become_method,
    become_credential: fields.become_credential.trim() || undefined,
    host_keys: linesOf(fields.host_keys),
    labels: Object.fromEntries(linesOf(fields.labels).map(labelOf)),
    version,
  }
}

function labelOf(line: string): [string, string] {
  const end = line.indexOf('=')
  return end < 0 ? [line, ''] : [line.slice(0, end).trim(), line.slice(end + 1).trim()]
}

// Refusals that name no field, though they are about one.
const fieldOfCode: Record<string, keyof HostFields> = { jump_host_invalid: 'jump_host', unknown_credential: 'key_credential', credential_scope: 'key_credential' }

/** What the API said, at the fields that it is about. */
export const problemsOf = (problem: Problem | undefined, fields: HostFields): FormProblems<HostFields> => atFields(problem, fields, { ofCode: fieldOfCode })
