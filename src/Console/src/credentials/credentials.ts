import type { Credential } from '../api/wire'

export const environments = ['dev', 'staging', 'prod'] as const

export const sourceNames: Record<string, string> = { local: 'Cavra (encrypted)', vault_kv: 'Vault key-value secret', vault_database: 'Vault database role' }

/** A credential with its value for each environment. The API returns one row per environment. */
export interface CredentialGroup {
  id: string
  rows: Credential[]
}

export function groupById(rows: readonly Credential[]): CredentialGroup[] {
  const groups = new Map<string, Credential[]>()
  for (const row of rows) groups.set(row.credential_id, [...(groups.get(row.credential_id) ?? []), row])
  return [...groups].map(([id, rows]) => ({ id, rows }))
}

/** Where a value is stored, such as `Vault: secret/app/db#password`. */
export const describeStorage = (row: Credential): string =>
  row.source === 'local' ? 'Cavra' : `Vault: ${row.vault_mount}/${row.vault_path}${row.vault_field ? `#${row.vault_field}` : ''}`

/** OpenSSH rejects a private key without a final line break, which is easily lost when pasting. Other values are sent unchanged. */
export const normalizeValue = (text: string): string => (/^\s*-----BEGIN [A-Z ]+-----/.test(text) ? `${text.trim()}\n` : text)

/** The options of a picker. `selected` stays in the list even if it cannot be used, so that opening a form never changes it. */
export function listChoices(groups: readonly CredentialGroup[], selected: string, environment?: string): [id: string, label: string][] {
  const isUsable = (group: CredentialGroup) => !environment || group.rows.some((row) => row.scope === environment)
  const choices = groups.filter(isUsable).map(({ id }): [string, string] => [id, id])
  if (selected === '' || choices.some(([id]) => id === selected)) return choices
  return [[selected, `${selected} (${groups.some(({ id }) => id === selected) ? `no value for ${environment}` : 'not found'})`], ...choices]
}
