const allProfiles = ['dev-flex', 'staging-standard', 'prod-standard', 'prod-critical']

/** The profiles in which a runbook can run, least strict first. A runbook that lists no environments can run in all of them. */
export const listProfiles = (environments: readonly string[] | undefined): string[] =>
  allProfiles.filter((profile) => !environments?.length || environments.includes(profile.split('-')[0]!))
