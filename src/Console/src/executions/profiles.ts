export const allEnvironments = ['dev', 'staging', 'prod']

const isProdOnly = (environments: readonly string[] | undefined) => environments?.length === 1 && environments[0] === 'prod'

/** The environments in which a runbook can run, least strict first, followed by the profiles that can differ from the one that prod selects. */
export function listChoices(environments: readonly string[] | undefined): string[] {
  const allowed = allEnvironments.filter((name) => !environments?.length || environments.includes(name))
  return [...allowed, ...(isProdOnly(environments) ? ['prod-standard'] : []), ...(allowed.includes('prod') ? ['prod-critical'] : [])]
}

/** The environment of a profile. Only prod-critical is worth naming. */
export const formatProfile = (profile: string): string => (profile === 'prod-critical' ? profile : profile.split('-')[0]!)

/** The choice that selects the same profile again. */
export const toChoice = (profile: string, environments: readonly string[] | undefined): string =>
  profile === 'prod-standard' && isProdOnly(environments) ? profile : formatProfile(profile)

/** The request field for an environment or a profile. For an environment, the server selects the profile. */
export const toRequestFields = (choice: string): { environment?: string; environment_profile?: string } =>
  choice === '' ? {} : allEnvironments.includes(choice) ? { environment: choice } : { environment_profile: choice }

/** Whether Cavra generated the ticket. A request cannot repeat such a ticket. */
export const isGeneratedTicket = (ticket: string): boolean => ticket.startsWith('auto:')

/** Returns the ticket, or the run number if the ticket is missing or generated. */
export const formatRunName = ({ ticket_id: ticket, session_id: id }: { ticket_id?: string | null | undefined; session_id: number | null }): string =>
  ticket && !isGeneratedTicket(ticket) ? ticket : `Run ${id}`

interface Titled {
  recap?: { headline?: string | null | undefined } | null | undefined
  title?: string | null | undefined
  runbook_id: string
}

/** Returns the title of a run's request, or else its command or the title of its runbook. */
export const formatRunTitle = ({ recap, title, runbook_id: runbook }: Titled): string => recap?.headline ?? title ?? runbook

/** The approval mode to request for a copy of a run, or '' for the policy's default. */
export function modeToRepeat(run: { validation_mode: string; effective_approval_mode?: string | null } | undefined): string {
  const mode = run?.effective_approval_mode ?? run?.validation_mode ?? ''
  return mode === 'automatic' ? '' : mode
}
