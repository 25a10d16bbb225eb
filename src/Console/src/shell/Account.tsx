import { at } from '../api/base'
import { signIn, signOut, useMe, useSignIn } from '../api/session'
import { isDemo } from '../demo/mode'
import { Icon } from '../design/Icon'
import { UserText } from '../workspace/UserText'
import { ThemeChoice } from './ThemeChoice'
import { toast } from './toasts'

export function Account({ onKeys }: { onKeys: () => void }) {
  const me = useMe()
  const { switchedFrom } = useSignIn()
  const switchBack = async (subject: string) => {
    const problem = await signIn({ subject })
    if (problem) toast('bad', 'failed', problem)
  }
  return (
    <div className="account">
      {switchedFrom && (
        <button type="button" className="button small" title={`Switch back to ${switchedFrom}`} onClick={() => void switchBack(switchedFrom)}>
          <span className="clip">Back to {switchedFrom}</span>
        </button>
      )}
      <div className="row">
        <ThemeChoice />
        <button type="button" className="button quiet small" title="Keyboard shortcuts (?)" aria-label="Keyboard shortcuts" onClick={onKeys}>
          <Icon name="keyboard" />
        </button>
        {!isDemo && (
          <a className="button quiet small" href={at('/docs/')} target="_blank" rel="noreferrer" title="Manual" aria-label="Manual">
            <Icon name="unknown" />
          </a>
        )}
      </div>
      <div className="row">
        <Icon name="person" />
        <div className="grow">
          <div className="clip" title={me.subject}>
            <strong><UserText>{me.subject}</UserText></strong>
          </div>
          <div className="clip faint small" title={`tenant ${me.tenant}; ${me.roles.join(', ')}`}>
            {me.tenant} · {me.roles.join(', ')}
          </div>
        </div>
        <button type="button" className="button quiet small" title="Sign out" aria-label="Sign out" onClick={() => void signOut()}>
          <Icon name="leave" />
        </button>
      </div>
    </div>
  )
}
