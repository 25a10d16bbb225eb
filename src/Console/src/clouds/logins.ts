import type { NamedValue } from '../api/wire'

const loginTexts: Record<string, string> = {
  write: 'the write login, which can make changes',
  read: 'the read login',
  check: 'the write login, for a connection check',
  none: 'none, because the command starts none of the cloud’s programs',
}

/** Spells out a step's login. The server omits the field for the write login, which matters most to an approver. */
export function describeLoginField(fields: readonly NamedValue[]): NamedValue[] {
  const login = fields.find(({ name }) => name === 'login')?.value ?? 'write'
  return [{ name: 'login', value: loginTexts[login] ?? login }, ...fields.filter(({ name }) => name !== 'login')]
}
