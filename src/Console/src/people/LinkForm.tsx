import { useState } from 'react'
import { post, type Problem } from '../api/request'
import type { BuiltInUser, UserChangeOutcome } from '../api/wire'
import { useDraft, useDraftState } from '../design/drafts'
import { Field, FormDialog } from '../design/Form'

interface Props {
  user: BuiltInUser
  onSaved: (outcome: UserChangeOutcome) => Promise<void>
  onClose: () => void
}

/** Proposes linking a user to their identity at the provider. */
export function LinkForm({ user, onSaved, onClose }: Props) {
  const draft = useDraft(`link/${user.name}`, user)
  const [subject, setSubject] = useDraftState(draft, 'subject', user.provider_subject ?? '')
  const [hasNone, setHasNone] = useDraftState(draft, 'none', false)
  const [refused, setRefused] = useState<Problem>()
  const save = async () => {
    const body = hasNone ? { none: true } : { provider_subject: subject.trim() }
    await onSaved(await post('/api/v1/users/{id}/link', { params: { path: { id: user.name } }, body }))
    onClose()
  }
  return (
    <FormDialog draft={draft} title={`Link ${user.name}`} verb="Propose" isReady={hasNone || subject.trim() !== ''} problem={refused?.words ?? null} save={save} onRefused={setRefused} onClose={onClose}>
      <label className="row">
        <input type="checkbox" checked={hasNone} onChange={(event) => setHasNone(event.target.checked)} />
        This person has no identity at the provider
      </label>
      {!hasNone && <Field label="Subject" hint="Their sub claim, which “cavra login” shows while they are not linked" mono first value={subject} onChange={setSubject} />}
    </FormDialog>
  )
}
