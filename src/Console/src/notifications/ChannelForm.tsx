import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { type Problem, put } from '../api/request'
import type { NotificationConnectorView } from '../api/wire'
import { useDraft, useDraftState, useDraftTexts } from '../design/drafts'
import { Field, FormDialog, FormSection } from '../design/Form'
import { problemsOf } from '../design/problems'
import { type ChannelFields, channelTypes, findKeptSettings, listTypeFields, toChannelFields, toRequestBody } from './channelFields'

const typeChoices = Object.entries(channelTypes).map(([type, { label }]) => [type, label] as const)
const environmentChoices = [['', 'All environments'], ['prod', 'prod'], ['staging,prod', 'staging and prod'], ['staging', 'staging'], ['dev', 'dev']] as const
const assuranceChoices = [['', 'No'], ['true', 'Also send drill notices, audit packages and worker alerts']] as const
const secretChoices = [['keep', 'Keep those that I leave empty'], ['discard', 'Discard them']] as const

interface ChannelFormProps {
  /** The channel to edit, with its saved settings. */
  channel?: NotificationConnectorView | undefined
  onClose: () => void
  onDone: (saved: NotificationConnectorView) => void
}

/** Adds or edits a notification channel. The browser never gets the saved secrets. */
export function ChannelForm({ channel: current, onClose, onDone }: ChannelFormProps) {
  const queries = useQueryClient()
  const draft = useDraft(`channel/${current?.name ?? ''}`, current)
  const channel = draft.opened
  const [fields, setFields] = useDraftState(draft, 'fields', () => toChannelFields(channel))
  const typeFields = listTypeFields(fields, channel)
  const publicNames = typeFields.filter(({ isSecret }) => !isSecret).map(({ name }) => name)
  const [values, setValues] = useDraftTexts(draft, 'values', { ...channel?.saved?.settings }, [...publicNames, 'assurance'])
  const [refused, setRefused] = useState<Problem>()
  const savedSecrets = findKeptSettings(fields, channel)?.secrets ?? []
  const isKept = (name: string) => fields.secrets === 'keep' && savedSecrets.includes(name)
  const shown: Record<string, string> = { ...fields, ...Object.fromEntries(typeFields.map(({ name }) => [name, ''])) }
  const wrong = problemsOf(refused, shown, { ofCode: channel ? {} : { version_conflict: 'name', channel_configured: 'name' } })
  const isListed = environmentChoices.some(([value]) => value === fields.environments)

  const save = async () => {
    const body = toRequestBody(fields, values, channel)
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
  const bindValue = (name: string) => ({
    value: values[name] ?? '',
    problem: wrong.at[name],
    onChange: (text: string) => setValues((earlier) => ({ ...earlier, [name]: text })),
  })

  return (
    <FormDialog
      draft={draft}
      wide
      title={channel ? `Edit ${channel.name}` : 'Add channel'}
      verb={channel ? 'Save' : 'Add'}
      isReady={fields.name.trim() !== '' && (channel !== undefined || typeFields.every(({ name, isOptional }) => isOptional || values[name]?.trim()))}
      problem={wrong.other}
      save={save}
      onRefused={setRefused}
      onClose={onClose}
    >
      <FormSection title="Where to send">
        {!channel && <Field label="Name" mono first hint="Such as alerts" {...bind('name')} />}
        <Field label="Type" choices={typeChoices} {...bind('type')} />
        {savedSecrets.length > 0 && (
          <Field label="Saved secrets" choices={secretChoices} hint={`${savedSecrets.join(', ')}. A new destination needs all of them again.`} {...bind('secrets')} />
        )}
        {typeFields.map(({ name, label, hint, isSecret, isOptional, choices }) => (
          <Field
            key={name}
            label={isOptional ? `${label} (optional)` : label}
            hint={isKept(name) ? 'Leave empty to keep the saved value' : hint}
            choices={choices}
            mono
            type={isSecret ? 'password' : 'text'}
            {...bindValue(name)}
          />
        ))}
      </FormSection>
      <FormSection title="What to send">
        <Field label="Environments" choices={isListed ? environmentChoices : [...environmentChoices, [fields.environments, fields.environments]]} {...bind('environments')} />
        <Field label="Runbooks (optional)" mono hint="IDs, separated by commas. Default: all" {...bind('runbooks')} />
        <Field label="Runbook owners (optional)" mono hint="Such as sre, dba. Default: all" {...bind('owners')} />
        <Field label="Teams (optional)" mono hint="Groups whose restricted runs to report. Other teams’ runs are left out." {...bind('teams')} />
        <Field label="Events (optional)" mono hint="Such as session.failed. Default: those that need a person, and failures" {...bind('events')} />
        <Field label="Assurance" choices={assuranceChoices} {...bindValue('assurance')} />
      </FormSection>
    </FormDialog>
  )
}
