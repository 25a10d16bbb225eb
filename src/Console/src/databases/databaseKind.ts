import { get, put, remove, type BodyOf } from '../api/request'
import type { InventoryDatabase } from '../api/wire'
import definitions from '../targets/definitions.json'
import type { TargetKind } from '../targets/kind'
import { readNameField } from '../targets/stepFields'

const path = '/api/v1/databases/{id}'

/** The server removes the user from a URL, and a value in the user's own field would replace it. */
function readUser(url: string) {
  const user = /^\s*\w+:\/\/([^:@/%]+)@/.exec(url)?.[1]
  return user === undefined ? undefined : { read_user: user }
}

export const databaseKind: TargetKind<InventoryDatabase> = {
  noun: 'database',
  title: 'Databases',
  listPath: '/databases',
  itemPath: '/databases/$name',
  listKey: 'databases',
  itemKey: 'database',
  exampleCommand: 'SELECT count(*) FROM orders',
  invalidTargetCode: 'database_invalid',
  readName: (step) => readNameField(step, 'database'),
  toCommandFields: (database) => ({ database }),
  fields: definitions.database,
  nameHint: 'The name that queries and runbooks use, such as shop',
  sections: [
    { title: 'Database', inputs: { environment: {}, url: { label: 'URL' }, groups: { label: 'Who can query it', lines: false } } },
    { title: 'Logins', inputs: { read_user: {}, read_credential: { label: 'Read credential' }, write_user: {}, write_credential: {} } },
    { title: 'Approval', inputs: { auto_approve_reads: { label: 'Read without approval' }, allow_previews: { label: 'Preview and undo changes' } } },
    { title: 'Advanced', isCollapsible: true, inputs: { certificate_authority: { label: 'CA certificate (optional)', lines: 3 } } },
  ],
  deriveValues: (field, text) => (field === 'url' ? readUser(text) : undefined),
  fieldByErrorCode: {},
  collection: 'databases',
  describeRemoval: () => 'New runs can no longer use this database. Its data and its credentials are not deleted.',
  list: async (limit, signal) => (await get('/api/v1/databases', { params: { query: { limit } }, signal })).items,
  load: (id, signal) => get(path, { params: { path: { id } }, signal }),
  save: (id, body) => put(path, { params: { path: { id } }, body: body as BodyOf<'put', typeof path> }),
  remove: (id) => remove(path, { params: { path: { id } } }),
}
