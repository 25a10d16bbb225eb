import { get, put, remove, type BodyOf } from '../api/request'
import type { InventoryCloud } from '../api/wire'
import definitions from '../targets/definitions.json'
import type { FormValues, TargetKind } from '../targets/kind'
import { describeLoginField } from './logins'

const path = '/api/v1/clouds/{id}'

export const providerNames: Record<string, string> = { aws: 'AWS', google: 'Google Cloud', other: 'Other' }

const isAws = (values: FormValues): boolean => values['provider'] === 'aws'

/** The server has defaults only for the providers that it knows. */
const hintByProvider = (known: string, other: string) => (values: FormValues) => (values['provider'] === 'other' ? other : known)

function describeCredential(values: FormValues): string {
  if (values['token_variable']?.trim()) return 'Its value is a single token.'
  if (values['provider'] === 'google') return 'Its value is a key file in JSON.'
  if (isAws(values)) return 'Its value has the lines AWS_ACCESS_KEY_ID=… and AWS_SECRET_ACCESS_KEY=…'
  return 'Its value has NAME=VALUE lines.'
}

export const cloudKind: TargetKind<InventoryCloud> = {
  noun: 'cloud',
  title: 'Clouds',
  listPath: '/clouds',
  itemPath: '/clouds/$name',
  listKey: 'clouds',
  itemKey: 'cloud',
  exampleCommand: 'aws s3 ls',
  invalidTargetCode: 'target_invalid',
  redundantLockPrefix: 'cloud:',
  describeFields: describeLoginField,
  fields: definitions.cloud,
  summaryFields: ['provider', 'variables', 'endpoints', 'programs', 'memory_gib', 'write_credential', 'write_role', 'read_credential', 'read_role'],
  nameHint: 'The name that commands and runbooks use, such as aws-prod',
  sections: [
    {
      title: 'Cloud',
      inputs: {
        environment: { hint: 'Only runs in this environment can use the cloud' },
        provider: { hint: 'Choose Other for any service that has a CLI and a token', choiceTexts: providerNames },
      },
    },
    {
      title: 'Logins',
      inputs: {
        write_credential: { label: 'Write credential', hint: (values) => `For approved commands. ${describeCredential(values)}` },
        read_credential: { hint: 'For proven reads. Without a read login, reads need approval.' },
        write_role: { label: 'Or a write role', hint: 'The ARN of a role that workers assume, so that no key is stored', isVisible: isAws },
        read_role: { label: 'Or a read role', hint: 'The ARN of a role that can only read', isVisible: isAws },
        token_variable: { hint: 'If the credentials are single tokens, the variable that receives them' },
      },
    },
    {
      title: 'Commands',
      inputs: {
        variables: { hint: 'One per line, such as AWS_REGION=eu-west-1. Every user can read them.' },
        endpoints: {
          label: 'Endpoints',
          hint: hintByProvider('Leave empty to use the provider’s', 'One per line, such as api.example.com:443 or *.example.com:443'),
          hasServerDefault: true,
        },
        programs: {
          label: 'Programs',
          hint: hintByProvider('Leave empty to use the provider’s', 'The service’s CLIs, separated by commas, such as doctl'),
          lines: false,
          hasServerDefault: true,
        },
        check_command: { hint: hintByProvider('Leave empty to use the provider’s', 'A read that tests a login, such as doctl account get') },
      },
    },
    {
      title: 'Advanced',
      isCollapsible: true,
      inputs: {
        labels: { hint: 'One per line, such as team=payments' },
        private_networks: {},
        memory_gib: { label: 'Memory limit in GiB (optional)', hint: 'Default: the limit of the run’s profile' },
        max_role_minutes: { label: 'Longest role session in minutes (optional)', hint: 'From 60 to 720. Default: 60.', isVisible: isAws },
      },
    },
  ],
  fieldByErrorCode: {},
  collection: 'clouds',
  describeRemoval: () => 'New runs can no longer use this cloud. The account and its credentials are not deleted.',
  list: async (limit, signal) => (await get('/api/v1/clouds', { params: { query: { limit } }, signal })).items,
  load: (id, signal) => get(path, { params: { path: { id } }, signal }),
  save: (id, body) => put(path, { params: { path: { id } }, body: body as BodyOf<'put', typeof path> }),
  remove: (id) => remove(path, { params: { path: { id } } }),
}
