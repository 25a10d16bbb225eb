import type { HookCondition } from '../api/wire'
import type { StateLook } from '../design/states'

/** Sources by their wire names. */
export const kinds: Record<string, string> = {
  alertmanager: 'Alertmanager',
  grafana: 'Grafana',
  pagerduty: 'PagerDuty',
  opsgenie: 'Opsgenie, Jira Service Management',
  jira: 'Jira',
  servicenow: 'ServiceNow',
  generic: 'Signed JSON',
}

/** What became of an alert. */
export const outcomes: Record<string, StateLook> = {
  started: { word: 'Started', icon: 'assigning', tone: 'run' },
  joined: { word: 'Joined existing run', icon: 'completed', tone: 'ok' },
  already_ran: { word: 'Already ran', icon: 'completed', tone: 'calm' },
  refused: { word: 'Denied', icon: 'failed', tone: 'bad' },
  held_back: { word: 'Queued', icon: 'waiting', tone: 'wait' },
  no_rule: { word: 'No matching rule', icon: 'skipped', tone: 'calm' },
  contradiction: { word: 'Conflicting rules', icon: 'failed', tone: 'bad' },
  unmapped: { word: 'Missing value', icon: 'failed', tone: 'bad' },
  resolved: { word: 'Resolved', icon: 'completed', tone: 'ok' },
  cancelled: { word: 'Resolved, run cancelled', icon: 'cancelled', tone: 'calm' },
  noted: { word: 'Recorded', icon: 'info', tone: 'calm' },
}

/** A condition as a person reads it. */
export function conditionText(condition: HookCondition): string {
  if (condition.exists !== null && condition.exists !== undefined) return `${condition.pointer} ${condition.exists ? 'exists' : 'does not exist'}`
  if (condition.pattern) return `${condition.pointer} matches ${condition.pattern}`
  if (condition.one_of) return `${condition.pointer} is one of ${condition.one_of.join(', ')}`
  return `${condition.pointer} is ${condition.equals ?? ''}`
}
