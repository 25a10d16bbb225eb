import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { type Problem, put } from '../api/request'
import type { NotificationConnectorView } from '../api/wire'
import { useDraft, useDraftState, useDraftTexts } from '../design/drafts'
import { Field, FormDialog, FormSection } from '../design/Form'
import { problemsOf } from '../design/problems'
import { type ChannelFields, channelTypes, toChannelFields, toEditBody, toRequestBody } from './channelFields'

const typeChoices = Object.entries(channelTypes).map(([type, { label }]) => [type, label] as const)
const environmentChoices = [['', 'All environments'], ['prod', 'prod'], ['staging,prod', 'staging and prod'], ['staging', 'staging'], ['dev', 'dev']] as const
const assuranceChoices = [['', 'No'], ['true', 'Also send drill notices, audit packages and worker alerts']] as const

interface ChannelFormProps {
  /** The channel to edit. Its destination stays, because the browser never gets its secrets. */
  channel?: NotificationConnectorView | undefined
  onClose: () => void
  onDone: (saved: NotificationConnectorView) => void
}

/** Adds a notification channel, or changes what one sends. */
export function ChannelForm({ channel: current, onClose, onDone }: ChannelFormProps) {
  const queries = useQueryClient()
  const draft = useDraft(`channel/${current?.name ?? ''}`, current)
  const channel = draft.opened
  const [fields, setFields] = useDraftState(draft, 'fields', () => toChannelFields(channel))
  const typeFields = channel ? [] : channelTypes[fields.type]!.fields
  const publicNames = typeFields.filter(({ isSecret }) => !isSecret).map(({ name }) => name)
  const [values, setValues] = useDraftTexts(draft, 'values', {}, [...publicNames, 'assurance'])
  const [refused, setRefused] = useState<Problem>()
  const shown: Record<string, string> = { ...fields, ...Object.fromEntries(typeFields.map(({ name }) => [name, ''])) }
  const wrong = problemsOf(refused, shown, { ofCode: { version_conflict: 'name', channel_configured: 'name' } })
  const isListed = environmentChoices.some(([value]) => value === fields.environments)

  const save = async () => {
    const body = channel ? toEditBody(fields, channel.version) : toRequestBody(fields, values)
    const saved = await put('/api/v1/notification-channels/{id}', { params: { path: { id: fields.name.trim() } }, body })
    await queries.invalidateQueries({ queryKey: ['notifications'] })
    void queries.invalidateQueries({ queryKey: ['schedule'] })
    onDone(saved)
  }
  const bind = (field: keyof ChannelFields) => ({
    value: fields[field],
    problem: wrong.at[field],
    onChange: (text: string) => setFields((earlier) => ({ ...earlier, [field]: text })),
  })

  return (
    <FormDialog
      draft={draft}
      wide
      title={channel ? `Edit ${channel.name}` : 'Add channel'}
      verb={channel ? 'Save' : 'Add'}
      isReady={fields.name.trim() !== '' && typeFields.every(({ name, isOptional }) => isOptional || values[name]?.trim())}
      problem={wrong.other}
      save={save}
      onRefused={setRefused}
      onClose={onClose}
    >
      {channel && <p className="muted">To change where the channel sends, remove it and add it again.</p>}
      {!channel && (
        <FormSection title="Where to send">
          <Field label="Name" mono first hint="Such as alerts" {...bind('name')} />
          <Field label="Type" choices={typeChoices} {...bind('type')} />
          {typeFields.map(({ name, label, hint, isSecret, isOptional, choices }) => (
            <Field
              key={name}
              label={isOptional ? `${label} (optional)` : label}
              hint={hint}
              choices={choices}
              mono
              type={isSecret ? 'password' : 'text'}
              value={values[name] ?? ''}
              problem={wrong.at[name]}
              onChange={(text) => setValues((earlier) => ({ ...earlier, [name]: text }))}
            />
          ))}
        </FormSection>
      )}
      <FormSection title="What to send">
        <Field label="Environments" choices={isListed ? environmentChoices : [...environmentChoices, [fields.environments, fields.environments]]} {...bind('environments')} />
        <Field label="Runbooks (optional)" mono hint="IDs, separated by commas. Default: all" {...bind('runbooks')} />
        <Field label="Runbook owners (optional)" mono hint="Such as sre, dba. Default: all" {...bind('owners')} />
        <Field label="Teams (optional)" mono hint="Groups whose restricted runs to report. Other teams’ runs are left out." {...bind('teams')} />
        <Field label="Events (optional)" mono hint="Such as session.failed. Default: those that need a person, and failures" {...bind('events')} />
        {!channel && (
          <Field
            label="Assurance"
            choices={assuranceChoices}
            value={values['assurance'] ?? ''}
            onChange={(assurance) => setValues((earlier) => ({ ...earlier, assurance }))}
          />
        )}
      </FormSection>
    </FormDialog>
  )
}
