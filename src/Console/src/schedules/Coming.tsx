import { useEffect, useState } from 'react'
import { type BodyOf, post, Problem } from '../api/request'
import type { SchedulePreview } from '../api/wire'
import { count } from '../design/text'
import { Outlook } from './Outlook'

const dateFields = ['name', 'cron', 'cron_days', 'every', 'time_zone', 'quiet', 'jitter']

interface ComingProps {
  name: string
  isReady: boolean
  body: BodyOf<'post', '/api/v1/schedules/preview'>
  onProblem: (problem: Problem | undefined) => void
  onNeedsTicket: (isNeeded: boolean) => void
}

/** The next dates of a schedule that is being typed, and why a start would be refused now. Asked for once the typing pauses. */
export function Coming({ name, body, isReady, onProblem, onNeedsTicket }: ComingProps) {
  const [preview, setPreview] = useState<SchedulePreview>()
  const text = JSON.stringify({ ...body, name: name || undefined, runbook_id: body.runbook_id || undefined })
  useEffect(() => {
    if (!isReady) return
    const over = new AbortController()
    const timer = setTimeout(() => {
      const ask = (asked: typeof body) => post('/api/v1/schedules/preview', { body: asked, signal: over.signal })
      const whole = JSON.parse(text) as Record<string, unknown>
      ask(whole).then(
        (found) => {
          setPreview(found)
          onProblem(undefined)
          // A preview with a ticket does not say whether it was needed.
          const needsTicket = !!found.outlook?.needs_ticket
          if (needsTicket || !whole['ticket_id']) onNeedsTicket(needsTicket)
        },
        (e: unknown) => {
          if (over.signal.aborted) return
          onProblem(e instanceof Problem ? e : undefined)
          // The dates may still be right.
          ask(Object.fromEntries(dateFields.map((name) => [name, whole[name]]))).then(setPreview, () => over.signal.aborted || setPreview(undefined))
        },
      )
    }, 250)
    return () => {
      clearTimeout(timer)
      over.abort()
    }
  }, [isReady, text, onProblem, onNeedsTicket])
  return (
    <div className="field coming" aria-live="polite">
      <span className="label">Next runs</span>
      {!preview && <p className="muted small">Enter a valid schedule to see the next run times.</p>}
      {preview && (
        <ol className="dates mono small">
          {preview.next.map((d) => (
            <li key={d.at}>{d.local}</li>
          ))}
        </ol>
      )}
      {preview && preview.quiet > 0 && <p className="muted small">{count(preview.quiet, 'other run')} in this period will be skipped because of quiet hours.</p>}
      {preview?.outlook && <Outlook outlook={preview.outlook} />}
    </div>
  )
}
