import { useState } from 'react'
import { post, remove } from '../api/request'
import { useMe } from '../api/session'
import type { AccountToken, NewTokenAnswer, ServiceAccount } from '../api/wire'
import { Copy } from '../design/Copy'
import { Dialog } from '../design/Dialog'
import { Icon } from '../design/Icon'
import { Chip, Note } from '../design/Mark'
import { Ago, useNow } from '../design/Time'
import { PersonName } from '../people/names'
import { confirm } from '../shell/confirm'
import { isAuditAccount, isLive } from './fields'

/** An account's tokens. A new one is shown once, until the dialog is closed. */
export function Tokens({ account, onChange }: { account: ServiceAccount; onChange: (account: ServiceAccount) => void }) {
  const path = { id: account.name }
  const me = useMe()
  const now = useNow()
  const [made, setMade] = useState<NewTokenAnswer>()
  const live = account.tokens.filter((t) => isLive(t, now)).length
  const make = async (made: Promise<NewTokenAnswer>) => {
    const answer = await made
    onChange(answer.account)
    setMade(answer)
  }
  const create = () => confirm({ title: `Create a token for ${account.name}?`, effect: 'The token is valid for 90 days and is shown only once.', verb: 'Create token', needsReason: false, run: () => make(post('/api/v1/accounts/{id}/tokens', { params: { path }, body: {} })) })
  const rotate = (t: AccountToken) => confirm({ title: `Rotate token ${t.id}?`, effect: 'A new token will be created. The old token stays valid for one more hour, so you can switch without downtime.', verb: 'Rotate', needsReason: false, run: () => make(post('/api/v1/accounts/{id}/tokens/{token}/rotate', { params: { path: { ...path, token: t.id } }, body: {} })) })
  const revoke = (t: AccountToken) =>
    confirm({
      title: `Revoke token ${t.id}?`,
      effect: 'The token stops working immediately. Active runs continue.',
      verb: 'Revoke',
      danger: true,
      needsReason: false,
      run: async () => onChange(await remove('/api/v1/accounts/{id}/tokens/{token}', { params: { path: { ...path, token: t.id } } })),
    })
  return (
    <section className="panel" aria-label="Tokens">
      <header>
        <h2 className="grow">Tokens</h2>
        {me.can('admin') && !isAuditAccount(account) && (
          <button type="button" className="button small" disabled={live >= 2} title={live >= 2 ? 'An account can have at most two active tokens. Revoke one first.' : undefined} onClick={create}>
            <Icon name="plus" size={14} /> Create token
          </button>
        )}
      </header>
      {account.tokens.length === 0 && <p className="inside muted">No tokens yet.</p>}
      <ul className="tokens">
        {account.tokens.map((t) => (
          <li key={t.id} className="row wrap" data-token={t.id}>
            <span className="mono">{t.id}</span>
            <TokenState token={t} now={now} />
            <span className="small muted grow">
              created <Ago at={t.created_at} /> by <PersonName subject={t.created_by} />, last used: <Ago at={t.last_used_at} />
            </span>
            {me.can('admin') && isLive(t, now) && (
              <span className="row">
                {!isAuditAccount(account) && (
                  <button type="button" className="button small" aria-label={`Rotate ${t.id}`} disabled={live >= 2} onClick={() => rotate(t)}>
                    Rotate
                  </button>
                )}
                <button type="button" className="button danger small" aria-label={`Revoke ${t.id}`} onClick={() => revoke(t)}>
                  Revoke
                </button>
              </span>
            )}
          </li>
        ))}
      </ul>
      {made && <Secret made={made} onClose={() => setMade(undefined)} />}
    </section>
  )
}

function TokenState({ token, now }: { token: AccountToken; now: number }) {
  if (token.revoked_at)
    return (
      <Chip tone="bad" title={`by ${token.revoked_by ?? ''}`}>
        revoked
      </Chip>
    )
  const day = token.expires_at.slice(0, 10)
  return isLive(token, now) ? <Chip tone="ok">expires {day}</Chip> : <Chip>expired {day}</Chip>
}

function Secret({ made, onClose }: { made: NewTokenAnswer; onClose: () => void }) {
  return (
    <Dialog
      title={`New token for ${made.account.name}`}
      onClose={onClose}
      footer={
        <button type="button" className="button primary" onClick={onClose}>
          Done
        </button>
      }
    >
      <Note tone="wait" icon="info">
        Copy the token now. It will not be shown again.
      </Note>
      <div className="secret">
        <code>{made.secret}</code>
        <Copy text={made.secret} label="Copy token" />
      </div>
      <p className="muted small">
        Send the token in the <code>Authorization: Bearer</code> header, or set <code>CAVRA_TOKEN</code> for the CLI.
      </p>
    </Dialog>
  )
}
