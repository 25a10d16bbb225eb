import { expect, test } from 'vitest'
import type { NotificationConnectorView } from '../api/wire'
import { listTypeFields, toChannelFields, toRequestBody } from './channelFields'

const settings = { project: 'OPS', issue_type: 'Incident' }
const filters = { environments: [], runbooks: [], owners: [], teams: [], events: [] }
const jira = { ...filters, name: 'ops', type: 'jira', version: 4, saved: { settings, secrets: ['headers.X-Key', 'url'] } } as unknown as NotificationConnectorView

test('an edit keeps the settings that only the CLI offers, and has a field for each header', () => {
  const fields = toChannelFields(jira)
  expect(toRequestBody(fields, settings, jira)).toMatchObject({ settings, keep_secrets: true, version: 4 })
  expect(listTypeFields(fields, jira).find(({ name }) => name === 'headers.X-Key')?.isSecret).toBe(true)
  expect(toRequestBody(fields, { 'headers.X-Key': 'k' }, jira).settings).toMatchObject({ 'headers.X-Key': 'k' })
})

test('another type keeps neither settings nor secrets', () => {
  const body = toRequestBody({ ...toChannelFields(jira), type: 'teams' }, settings, jira)
  expect([body.settings, body.keep_secrets]).toEqual([{}, false])
})
