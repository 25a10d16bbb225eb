import { useMe } from '../api/session'
import { Icon } from '../design/Icon'
import { count } from '../design/text'
import { useChoice, type Choice } from './choice'
import { mayNotify } from './notify'

/** The way to what the browser notifies of, from the list of runs. */
export function NotifyMe() {
  const [choice] = useChoice()
  const on = choice.mine || choice.approvals || choice.runs.length > 0
  return (
    <details className="notify-me">
      <summary className="button">
        <Icon name={on ? 'check' : 'clock'} size={14} /> Notify me
      </summary>
      <div className="panel inside stack tight">
        <NoticeChoices />
      </div>
    </details>
  )
}

/** What the browser notifies of, beside the runs that are followed one by one. */
export function NoticeChoices() {
  const me = useMe()
  const [choice, change] = useChoice()
  const set = (part: Partial<Choice>) => {
    change((c) => ({ ...c, ...part }))
    if (Object.values(part).includes(true)) void mayNotify()
  }
  return (
    <>
      <label className="row">
        <input type="checkbox" checked={choice.mine} onChange={(e) => set({ mine: e.target.checked })} /> When my runs need attention, fail or
        finish
      </label>
      {me.can('approver') && (
        <label className="row">
          <input type="checkbox" checked={choice.approvals} onChange={(e) => set({ approvals: e.target.checked })} /> When an approval is waiting
          for me
        </label>
      )}
      {choice.runs.length > 0 && (
        <div className="row">
          <span className="muted">{count(choice.runs.length, 'followed run')}</span>
          <button type="button" className="button quiet small" onClick={() => change((c) => ({ ...c, runs: [] }))}>
            Unfollow all
          </button>
        </div>
      )}
      <p className="small muted">Notifications work only in this browser, while the console is open.</p>
    </>
  )
}
