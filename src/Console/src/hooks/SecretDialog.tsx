import { at } from '../api/base'
import type { SavedHook } from '../api/wire'
import { Copy } from '../design/Copy'
import { Dialog } from '../design/Dialog'
import { Note } from '../design/Mark'

/** Shows a new secret, which the API tells only once. */
export function SecretDialog({ saved, onClose }: { saved: SavedHook; onClose: () => void }) {
  const url = location.origin + at(saved.hook.path ?? '')
  return (
    <Dialog
      title={`Configure the provider for ${saved.hook.name}`}
      onClose={onClose}
      footer={
        <button type="button" className="button primary" onClick={onClose}>
          Done
        </button>
      }
    >
      <dl className="facts">
        <dt>URL</dt>
        <dd className="mono hook-address">
          {url} <Copy text={url} label="Copy URL" />
        </dd>
        <dt>Secret</dt>
        <dd className="mono hook-address">
          {saved.secret} <Copy text={saved.secret ?? ''} label="Copy secret" />
        </dd>
      </dl>
      <Note tone="wait" icon="info">
        {saved.hook.kind === 'pagerduty'
          ? `PagerDuty generates its own secret. To save it, run: cavra hook secret ${saved.hook.name} --from FILE`
          : 'Copy the secret now. It will not be shown again.'}
      </Note>
    </Dialog>
  )
}
