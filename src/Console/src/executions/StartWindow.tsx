import type { ReactNode } from 'react'
import { Field } from '../design/Form'
import { formatPeriod } from '../grants/grantText'

/** A later start as it is entered: a local time, and the length of the window. */
export interface WindowFields {
  at: string
  seconds: string
}

const starts = [['now', 'Now'], ['later', 'Later (approve now)']] as const
const lengths = [900, 3600, 4 * 3600, 24 * 3600].map((seconds) => [String(seconds), formatPeriod(seconds)] as const)

/** Returns undefined while the time is incomplete, so that the run cannot start at once by mistake. */
export function toWindowRequest(fields: WindowFields | undefined): { start_at?: string; start_by?: string } | undefined {
  if (!fields) return {}
  const start = Date.parse(fields.at)
  if (Number.isNaN(start)) return undefined
  return { start_at: new Date(start).toISOString(), start_by: new Date(start + Number(fields.seconds) * 1000).toISOString() }
}

export function StartWindow({ fields, onChange }: { fields: WindowFields | undefined; onChange: (fields?: WindowFields) => void }): ReactNode {
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone
  const choose = (choice: string) => onChange(choice === 'later' ? { at: '', seconds: '3600' } : undefined)
  return (
    <>
      <Field label="When" choices={starts} value={fields ? 'later' : 'now'} onChange={choose} />
      {fields && (
        <>
          <Field label={`Start time (${zone})`} type="datetime-local" value={fields.at} onChange={(at) => onChange({ ...fields, at })} />
          <Field
            label="Start within"
            hint="A run that misses this window fails instead of starting late."
            choices={lengths}
            value={fields.seconds}
            onChange={(seconds) => onChange({ ...fields, seconds })}
          />
        </>
      )}
    </>
  )
}
