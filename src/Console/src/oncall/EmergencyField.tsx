import { useMe } from '../api/session'
import { Field } from '../design/Form'
import { useOnCall } from './useOnCall'

/** Lets an on-call engineer declare an emergency on the start form. `reason` is undefined unless an emergency is declared. */
export function EmergencyField({ reason, onChange }: { reason: string | undefined; onChange: (reason: string | undefined) => void }) {
  const me = useMe()
  const schedules = useOnCall().data?.filter(({ people }) => people.includes(me.subject)) ?? []
  if (schedules.length === 0 && reason === undefined) return null
  return (
    <>
      <label className="row">
        <input type="checkbox" checked={reason !== undefined} onChange={(e) => onChange(e.target.checked ? '' : undefined)} />
        Emergency: start without approval (you are on call for {schedules.map(({ schedule }) => schedule).join(', ')})
      </label>
      {reason !== undefined && (
        <Field label="Reason for the emergency change" value={reason} onChange={onChange} hint="The policy must allow the change. Cavra sends a notification immediately, and an auditor must review the run within one day." />
      )}
    </>
  )
}
