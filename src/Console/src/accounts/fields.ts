import type { BodyOf } from '../api/request'
import type { AccountToken, ServiceAccount } from '../api/wire'

/** An account as it is typed. */
export interface AccountFields {
  name: string
  kind: string
  owner: string
  team: string
  description: string
  role: string
  runbooks: string
  environments: string[]
  starts_per_day: string
  starts_per_host_per_day: string
  reads_per_day: string
  expires_at: string
}

export const environments = ['dev', 'staging', 'prod'] as const

/** `reader` stands for an operator that is limited to reads. */
export function roleOf(account?: ServiceAccount): 'operator' | 'reader' | 'viewer' {
  if (account && !account.roles.includes('operator')) return 'viewer'
  return account?.read_only ? 'reader' : 'operator'
}

/** Only its owner gets a token for such an account, with `cavra evidence token`. */
export const isAuditAccount = (account: ServiceAccount): boolean => account.roles.includes('auditor')

export const fieldsOf = (account?: ServiceAccount): AccountFields => ({
  name: account?.name ?? '',
  kind: account?.kind ?? 'account',
  owner: account?.owner ?? '',
  team: account?.team ?? '',
  description: account?.description ?? '',
  role: roleOf(account),
  runbooks: (account?.runbooks ?? []).join('\n'),
  environments: [...(account?.environments ?? [])],
  starts_per_day: account?.starts_per_day?.toString() ?? '',
  starts_per_host_per_day: account?.starts_per_host_per_day?.toString() ?? '',
  reads_per_day: account?.reads_per_day?.toString() ?? '',
  expires_at: account?.expires_at?.slice(0, 10) ?? '',
})

const numberOf = (text: string) => (text.trim() === '' ? undefined : /^\d+$/.test(text.trim()) ? Number(text) : (text as never))

/** The body of the request. What is no number goes as it is: the API says what is wrong with it. `before` is the account that is changed, none to add one. */
export const bodyOf = (fields: AccountFields, before?: ServiceAccount): BodyOf<'put', '/api/v1/accounts/{id}'> => ({
  kind: fields.kind,
  owner: fields.owner.trim() || undefined,
  team: fields.team.trim() || undefined,
  description: fields.description.trim() || undefined,
  roles: [fields.role === 'reader' ? 'operator' : fields.role],
  read_only: fields.role === 'reader',
  runbooks: fields.runbooks.split(/[\s,]+/).filter((r) => r !== ''),
  environments: fields.environments,
  starts_per_day: numberOf(fields.starts_per_day),
  starts_per_host_per_day: numberOf(fields.starts_per_host_per_day),
  reads_per_day: numberOf(fields.reads_per_day),
  expires_at: endOf(fields.expires_at, before),
  version: before?.version ?? 0,
})

// A day counts to its end, unless it was not touched: an account may end in the middle of one.
function endOf(day: string, before?: ServiceAccount) {
  if (day === '') return undefined
  return before?.expires_at?.startsWith(day) ? before.expires_at : `${day}T23:59:59Z`
}

/** Whether a token is accepted, as long as its account is. */
export const isLive = (token: AccountToken, now: number): boolean => token.revoked_at === null && Date.parse(token.expires_at) > now

/** Starts of the last day, beside what is allowed. */
export const startsOf = (account: ServiceAccount): string =>
  account.starts_per_day === null ? String(account.starts_in_last_day) : `${account.starts_in_last_day} of ${account.starts_per_day}`
