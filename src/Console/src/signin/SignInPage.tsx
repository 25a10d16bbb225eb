import { useEffect, useState } from 'react'
import { at } from '../api/base'
import { recall, signIn, useSignIn, type Person } from '../api/session'
import { Icon } from '../design/Icon'
import { Note, WrongNote } from '../design/Mark'
import './signin.css'

const refusals: Record<string, string> = {
  refused: 'The identity provider rejected the sign-in, or it timed out. Try again.',
  issuer_unavailable: 'Cannot reach the identity provider. Try again in a moment, or check the server log for details.',
  issuer_untrusted: "The server does not trust the identity provider's TLS certificate. Ask an admin to set CAVRA_ISSUER_CA.",
  clock_skew: 'The clocks of the server and the identity provider differ too much. Ask an admin to synchronize them.',
  token_opaque: "The identity provider's access token is not a JWT. Ask an admin to add the console's client ID to CAVRA_AUDIENCE.",
  account_refused: 'Your account is disabled, or the built-in accounts are not all linked to this provider yet. Run “cavra login” for the details, and ask an admin.',
  token_too_large: 'Your token is too large. Ask an admin to include fewer groups in it.',
  token_refused: 'The identity provider signed you in, but Cavra rejected its token. An admin can find the reason in the server log.',
}

/** @param keepsPage Whether a hidden page holds typed text, so that the person must sign in from another tab. */
export function SignInPage({ keepsPage }: { keepsPage: boolean }) {
  const target = keepsPage ? '_blank' : undefined
  useEffect(() => {
    if (!keepsPage) return
    const resume = () => void recall()
    window.addEventListener('focus', resume)
    return () => window.removeEventListener('focus', resume)
  }, [keepsPage])
  const { status, issuer, builtInUrl, development, whyNot, ended, isDisabled, issuerAway, issuerSignOut } = useSignIn()
  const [problem, setProblem] = useState<string | null>(refusals[new URLSearchParams(location.search).get('sign_in') ?? ''] ?? null)
  const returnPath = encodeURIComponent(location.pathname + (location.search.includes('sign_in=') ? '' : location.search))
  const isOutage = issuerAway || new URLSearchParams(location.search).get('sign_in') === 'issuer_unavailable'
  const enter = async (as: Parameters<typeof signIn>[0]) => setProblem(await signIn(as))
  return (
    <main className="signin">
      <div className="signin-card">
        <div className="row">
          <span className="logo" aria-hidden="true" />
          <div>
            <h1>Cavra</h1>
            <p className="muted">Cavra runs your runbooks on hosts and services. Policy checks each command, people approve the risky ones, and signed evidence shows who did what.</p>
          </div>
        </div>
        {issuerAway && (
          <Note tone="wait" icon="clock">
            Cannot reach the identity provider. You are still signed in, and this page will resume when the provider is available again.
          </Note>
        )}
        {issuerSignOut && (
          <Note>
            You are signed out of Cavra but still signed in to your identity provider. <a href={issuerSignOut}>Sign out of the identity provider</a>
          </Note>
        )}
        {isDisabled && <WrongNote>You were signed out because an admin disabled your account. To sign in again, ask an admin to enable it.</WrongNote>}
        {ended && !isDisabled && !problem && !issuerAway && (
          <Note tone="wait" icon="clock">
            You were signed out, because your sign-in expired or an admin changed your account. Sign in again to continue where you left off.
            {keepsPage && ' What you typed stays in this tab, so come back here afterward.'}
          </Note>
        )}
        <WrongNote>{problem}</WrongNote>
        {status === 'unreachable' ? (
          <Unreachable />
        ) : (
          <>
            {issuer && (
              <a className="button primary" href={at(`/auth/issuer?return=${returnPath}`)} target={target}>
                Sign in with {new URL(issuer).host}
              </a>
            )}
            {builtInUrl && (
              <a className={issuer ? 'button' : 'button primary'} href={`${builtInUrl}?return=${returnPath}`} target={target}>
                Sign in with your Cavra account
              </a>
            )}
            {development.length > 0 && <People people={development} enter={(subject) => void enter({ subject })} />}
            {whyNot && <Note>{whyNot}</Note>}
            {issuer && (
              <p className="muted small">
                If you cannot sign in, root on the server can give you a token with <code>sudo cavra break-glass login PERSON</code>.
              </p>
            )}
            <TokenForm open={isOutage || (!issuer && !builtInUrl && development.length === 0)} enter={(token) => void enter({ token })} />
          </>
        )}
      </div>
    </main>
  )
}

function Unreachable() {
  return (
    <div className="stack">
      <Note tone="bad" icon="offline">
        Cannot reach the server.
      </Note>
      <button type="button" className="button" onClick={() => void recall()}>
        Try again
      </button>
    </div>
  )
}

const does: Record<string, string> = {
  viewer: 'views runs',
  operator: 'starts and manages runs',
  approver: 'approves or rejects steps',
  admin: 'manages runbooks, workers and feature flags',
  auditor: 'views evidence and the audit log',
}

const doesOf = ({ roles }: Person): string =>
  Object.keys(does).every((r) => roles.includes(r)) ? 'has all roles, but cannot approve their own runs' : roles.map((r) => does[r] ?? `group ${r}`).join(', ')

function People({ people, enter }: { people: Person[]; enter: (subject: string) => void }) {
  return (
    <section aria-labelledby="people" className="stack">
      <h2 id="people">Continue as</h2>
      {people.some((p) => p.name === 'all_roles') && (
        <p className="muted">
          New to Cavra? Start with <strong>all_roles</strong>. When a run needs approval, you can switch to an approver.
        </p>
      )}
      <ul className="people">
        {people.map((p) => (
          <li key={p.name}>
            <button type="button" onClick={() => enter(p.name)} data-subject={p.name}>
              <span className="name">{p.name}</span>
              <span className="faint small">
                {p.tenant === 'demo' ? '' : `tenant ${p.tenant}: `}
                {doesOf(p)}
              </span>
            </button>
          </li>
        ))}
      </ul>
      <p className="faint small">
        These development identities are available because no identity provider is configured and your browser is on the same machine as the server.
      </p>
    </section>
  )
}

function TokenForm({ open, enter }: { open: boolean; enter: (token: string) => void }) {
  const [token, setToken] = useState('')
  return (
    <details open={open}>
      <summary>Sign in with a token</summary>
      <form
        className="row"
        onSubmit={(e) => {
          e.preventDefault()
          if (token.trim()) enter(token.trim())
        }}
      >
        <input className="input mono" type="password" autoComplete="off" spellCheck={false} placeholder="eyJ…" aria-label="Token" value={token} onChange={(e) => setToken(e.target.value)} />
        <button type="submit" className="button">
          <Icon name="right" /> Sign in
        </button>
      </form>
    </details>
  )
}
