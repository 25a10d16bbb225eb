import type { BodyOf } from '../api/request'
import type { NotificationConnectorView } from '../api/wire'

/** A field that only some channel types have. A secret is its own field of the request, and the others go into `settings`. */
export interface TypeField {
  name: string
  label: string
  hint?: string
  isSecret?: boolean
  isOptional?: boolean
  choices?: readonly (readonly [value: string, text: string])[]
}

const url = (label: string, hint: string): TypeField => ({ name: 'url', label, hint, isSecret: true })
const token: TypeField = { name: 'token', label: 'Access token', isSecret: true, isOptional: true }
const authorization: TypeField = { name: 'authorization', label: 'Authorization header', hint: 'Instead of a token, such as Basic dXNlcjpwYXNz', isSecret: true, isOptional: true }
const incomingWebhook = url('Webhook URL', 'Stored encrypted, and never shown again')
const details: TypeField = {
  name: 'details',
  label: 'Details',
  isOptional: true,
  choices: [['', 'Who, what, where and why'], ['true', 'Also all commands, hosts and recent output']],
}

export const channelTypes: Record<string, { label: string; fields: TypeField[] }> = {
  slack: { label: 'Slack', fields: [incomingWebhook, details] },
  slack_app: {
    label: 'Slack app',
    fields: [
      { name: 'channel', label: 'Slack channel', hint: 'Such as #approvals. Invite the app to it first' },
      { name: 'token', label: 'Bot token', hint: 'Starts with xoxb-', isSecret: true },
      { name: 'app_token', label: 'App-level token', hint: 'For linking accounts and approving. Starts with xapp-', isSecret: true, isOptional: true },
      details,
    ],
  },
  teams: { label: 'Microsoft Teams', fields: [incomingWebhook] },
  google_chat: { label: 'Google Chat', fields: [incomingWebhook] },
  webhook: { label: 'Webhook', fields: [incomingWebhook, { name: 'secret', label: 'Signing secret', isSecret: true, isOptional: true }, token] },
  email: {
    label: 'Email',
    fields: [
      { name: 'host', label: 'Mail server' },
      { name: 'port', label: 'Port', hint: 'Default: 587', isOptional: true },
      { name: 'from', label: 'From' },
      { name: 'to', label: 'To', hint: 'Separate addresses with commas' },
      { name: 'username', label: 'Username', isOptional: true },
      { name: 'password', label: 'Password', isSecret: true, isOptional: true },
    ],
  },
  pagerduty: { label: 'PagerDuty', fields: [{ name: 'token', label: 'Routing key', isSecret: true }, { ...url('URL', 'Only for the EU region or a gateway'), isOptional: true }] },
  jira: { label: 'Jira', fields: [url('URL', 'Such as https://jira.example/rest/api/2/issue'), { name: 'project', label: 'Project key' }, token, authorization] },
  servicenow: { label: 'ServiceNow', fields: [url('URL', 'Such as https://example.service-now.com/api/now/table/incident'), token, authorization] },
  splunk: { label: 'Splunk', fields: [url('URL', 'The HTTP Event Collector endpoint'), { ...token, isOptional: false }] },
  datadog: { label: 'Datadog', fields: [{ name: 'api_key', label: 'API key', isSecret: true }, { ...url('URL', 'Only for a site other than datadoghq.com'), isOptional: true }] },
  sentinel: {
    label: 'Microsoft Sentinel',
    fields: [url('URL', 'The logs ingestion endpoint'), { name: 'token_url', label: 'OAuth token URL' }, { name: 'client_id', label: 'Client ID' }, { name: 'client_secret', label: 'Client secret', isSecret: true }],
  },
}

export interface ChannelFields {
  name: string
  type: string
  environments: string
  runbooks: string
  owners: string
  teams: string
  events: string
  /** Whether an edit keeps the saved secrets: `keep` or `discard`. */
  secrets: string
}

type RequestBody = BodyOf<'put', '/api/v1/notification-channels/{id}'>

const splitList = (text: string) => text.split(',').map((item) => item.trim()).filter(Boolean)

function readType(channel: NotificationConnectorView | undefined): string {
  return channel?.saved?.settings['channel'] ? 'slack_app' : (channel?.type ?? 'slack')
}

/** Returns the saved settings, unless the user has chosen another type. */
export const findKeptSettings = (fields: ChannelFields, channel: NotificationConnectorView | undefined) =>
  fields.type === readType(channel) ? channel?.saved : undefined

/** Lists the type's fields, and one for each other saved setting, such as a header that was added with the CLI. */
export function listTypeFields(fields: ChannelFields, channel: NotificationConnectorView | undefined): TypeField[] {
  const own = channelTypes[fields.type]?.fields ?? []
  const saved = findKeptSettings(fields, channel)
  const others = [...Object.keys(saved?.settings ?? {}), ...(saved?.secrets ?? [])]
    .filter((name) => name !== 'assurance' && !own.some((field) => field.name === name))
    .map((name) => ({ name, label: name, isOptional: true, isSecret: !!saved?.secrets.includes(name) }))
  return [...own, ...others]
}

export const toChannelFields = (channel: NotificationConnectorView | undefined): ChannelFields => ({
  name: channel?.name ?? '',
  type: readType(channel),
  environments: channel?.environments.join(',') ?? '',
  runbooks: channel?.runbooks.join(', ') ?? '',
  owners: channel?.owners.join(', ') ?? '',
  teams: channel?.teams.join(', ') ?? '',
  events: channel && !channel.default_events ? channel.events.join(', ') : '',
  secrets: 'keep',
})

const toFilters = (fields: ChannelFields) => ({
  environments: splitList(fields.environments) as NonNullable<RequestBody['environments']>,
  runbooks: splitList(fields.runbooks),
  owners: splitList(fields.owners),
  teams: splitList(fields.teams),
  events: splitList(fields.events),
})

/** Builds the request from the selected type's values only, so that a secret typed for another type is not sent. */
export function toRequestBody(fields: ChannelFields, values: Record<string, string>, channel: NotificationConnectorView | undefined): RequestBody {
  const hasOwnField = ({ name, isSecret }: TypeField) => !!isSecret && !name.startsWith('headers.')
  const pick = (isOwn: boolean) =>
    Object.fromEntries(listTypeFields(fields, channel).filter((field) => hasOwnField(field) === isOwn).map(({ name }) => [name, values[name] ?? '']))
  return {
    ...pick(true),
    type: fields.type === 'slack_app' ? 'slack' : fields.type,
    settings: { ...pick(false), ...(values['assurance'] && { assurance: values['assurance'] }) },
    ...toFilters(fields),
    keep_secrets: fields.secrets === 'keep' && !!findKeptSettings(fields, channel),
    version: channel?.version ?? 0,
  }
}
