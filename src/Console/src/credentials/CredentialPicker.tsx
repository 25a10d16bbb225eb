import { useId, useState } from 'react'
import { createPortal } from 'react-dom'
import { useMe } from '../api/session'
import { CredentialForm } from './CredentialForm'
import { listChoices } from './credentials'
import { useCredentials } from './useCredentials'

interface Props {
  label: string
  /** A credential ID, or an empty string for none. */
  value: string
  onChange: (id: string) => void
  /** Offers only credentials that have a value for this environment. */
  environment?: string | undefined
  hint?: string | undefined
  problem?: string | undefined
}

/** Selects a credential by ID, so that nobody pastes a secret into a form. Admins can add a credential without leaving the form. */
export function CredentialPicker({ label, value, onChange, environment, hint, problem }: Props) {
  const id = useId()
  const me = useMe()
  const credentials = useCredentials().data
  const [isAdding, setAdding] = useState(false)
  const choices = credentials ? listChoices(credentials, value, environment) : value ? [[value, value]] : []
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      <div className="row">
        <select id={id} className="input" value={value} aria-invalid={problem !== undefined} aria-describedby={`${id}-hint`} onChange={(e) => onChange(e.target.value)}>
          <option value="">None</option>
          {choices.map(([choice, text]) => (
            <option key={choice} value={choice}>
              {text}
            </option>
          ))}
        </select>
        {me.can('admin') && (
          <button type="button" className="button" title="Add a credential" onClick={() => setAdding(true)}>
            New
          </button>
        )}
      </div>
      <span id={`${id}-hint`} className={problem ? 'wrong' : 'hint'}>
        {problem ?? hint}
      </span>
      {isAdding &&
        // Forms cannot be nested in HTML.
        createPortal(
          <CredentialForm
            environment={environment}
            onClose={() => setAdding(false)}
            onDone={(saved) => {
              setAdding(false)
              onChange(saved.credential_id)
            }}
          />,
          document.body,
        )}
    </div>
  )
}
