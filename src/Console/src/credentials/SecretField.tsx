import { useId, useRef } from 'react'

interface Props {
  value: string | File
  onChange: (value: string | File) => void
  problem: string | undefined
  first: boolean
}

/** A masked field for a secret that is pasted or read from a file. It is a text area because private keys have several lines. */
export function SecretField({ value, onChange, problem, first }: Props) {
  const id = useId()
  const chooser = useRef<HTMLInputElement>(null)
  return (
    <div className="field">
      <label htmlFor={id}>Value</label>
      <textarea
        id={id}
        className="input mono masked"
        rows={3}
        autoComplete="off"
        autoCapitalize="off"
        spellCheck={false}
        data-first={first || undefined}
        aria-invalid={problem !== undefined}
        aria-describedby={`${id}-hint`}
        value={typeof value === 'string' ? value : ''}
        onChange={(e) => onChange(e.target.value)}
      />
      <div className="row">
        <button type="button" className="button small" onClick={() => chooser.current?.click()}>
          Choose file
        </button>
        {typeof value !== 'string' && <span className="small mono clip">{value.name}</span>}
        <input ref={chooser} type="file" hidden onChange={(e) => onChange(e.target.files?.[0] ?? '')} />
      </div>
      <span id={`${id}-hint`} className={problem ? 'wrong' : 'hint'}>
        {problem ?? 'A password, token or private key. You cannot view the value after you save it.'}
      </span>
    </div>
  )
}
