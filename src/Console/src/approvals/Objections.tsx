import type { ReactNode } from 'react'
import type { RunRecap } from '../api/wire'
import { Note } from '../design/Mark'
import { Ago } from '../design/Time'
import { PersonName } from '../people/names'
import { UserText } from '../workspace/UserText'

/** The earlier rejections of a run, or of its requester's similar runs, and the reason for asking again. */
export function Objections({ recap, run }: { recap: RunRecap | null | undefined; run: number }): ReactNode {
  const objections = recap?.objections?.map(({ session_id: rejected, by, notes, at }) => (
    <Note key={at + by} tone="bad" icon="failed">
      <p>
        <strong><PersonName subject={by} /></strong> rejected {rejected === run ? 'a request of this run' : `run ${rejected}`} (<Ago at={at} />)
        {notes ? <>: “<UserText>{notes}</UserText>”</> : '.'}
      </p>
    </Note>
  ))
  return (
    <>
      {objections}
      {recap?.retry_reason && <Note><p>Requested again: “<UserText>{recap.retry_reason}</UserText>”</p></Note>}
    </>
  )
}
