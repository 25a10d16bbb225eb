import { useState } from 'react'
import { asItIs, post } from '../api/request'
import { fileOf, fileText } from '../workspace/GivenInputs'
import { parsed } from './values'

interface Props {
  id: string
  /** The stored file as JSON, which is the input's value; empty for none. */
  value: string
  onChange: (value: string) => void
}

/** Stores a file as soon as it is chosen; the session is started with the stored one. */
export function FileInput({ id, value, onChange }: Props) {
  const [said, setSaid] = useState<{ text: string; bad: boolean }>()
  const store = async (file: File | undefined) => {
    onChange('')
    setSaid(undefined)
    if (!file) return
    setSaid({ text: `Uploading ${file.name}…`, bad: false })
    try {
      onChange(JSON.stringify(await stored(file)))
      setSaid(undefined)
    } catch (e) {
      setSaid({ text: e instanceof Error ? e.message : String(e), bad: true })
    }
  }
  const kept = fileOf(parsed(value))
  return (
    <>
      <input id={id} type="file" className="input" aria-describedby={`${id}-hint`} onChange={(e) => void store(e.target.files?.[0])} />
      <span className={said?.bad ? 'wrong' : 'hint'} role="status">
        {said?.text ?? (kept && `Uploaded ${fileText(kept)}.`)}
      </span>
    </>
  )
}

const stored = (file: File) => post('/api/v1/input-files', { params: { query: { name: file.name } }, ...asItIs(file, 'application/octet-stream') })
