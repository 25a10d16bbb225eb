import { useSyncExternalStore } from 'react'
import { at } from './base'

/** Who is signed in. The token lives in this module's memory only; the browser keeps a sealed cookie that no script can read. */
export interface Session {
  token: string
  expires_at: string
  /** Seconds, by the API's clock: the browser's may be another. */
  expires_in: number
  subject: string
  tenant: string
  roles: string[]
  /** The page for changing the password and passkeys of a built-in account. */
  account_url?: string
  emergency_login?: string
}

export interface Person {
  name: string
  tenant: string
  roles: string[]
}

export interface SignIn {
  status: 'asking' | 'out' | 'in' | 'unreachable'
  session: Session | null
  /** The issuer's address, when one can sign in there. */
  issuer: string | null
  /** The sign-in page for built-in accounts, if they are enabled. */
  builtInUrl?: string | undefined
  development: Person[]
  /** Why no development identity is offered. */
  whyNot: string | null
  /** True after a session that ended by itself. */
  ended: boolean
  /** True if the session ended because an admin disabled the account. */
  isDisabled?: boolean | undefined
  /** True while the issuer does not answer and somebody who was signed in waits for it. */
  issuerAway: boolean
  /** After signing out here: the address that signs out at the issuer too. */
  issuerSignOut: string | null
  /** The development identity that the user switched from to review an approval. */
  switchedFrom: string | null
}

let state: SignIn = {
  status: 'asking',
  session: null,
  issuer: null,
  development: [],
  whyNot: null,
  ended: false,
  issuerAway: false,
  issuerSignOut: null,
  switchedFrom: null,
}
let expiry: ReturnType<typeof setTimeout> | undefined
let endedSession: Session | null = null
const watchers = new Set<() => void>()
const watch = (changed: () => void) => {
  watchers.add(changed)
  return () => watchers.delete(changed)
}

function set(next: Partial<SignIn>) {
  state = { ...state, ...next }
  for (const one of watchers) one()
}

interface Answer {
  session: Session | null
  ways: { issuer: string | null; built_in_url?: string; development: Person[]; why_not: string | null }
  issuer_away: boolean
  account_disabled?: boolean
  issuer_sign_out: string | null
}

const longest = 2_000_000

/**
 * In how many seconds to ask for the next token. The API renews one in its last minute; setTimeout holds 24.8 days at most, and a longer session is
 * looked at again then.
 */
export const renewAfter = (left: number): number => Math.min(left > 90 ? left - 45 : left / 2, longest)

function applyAnswer(answer: Answer) {
  clearTimeout(expiry)
  const { session, ways } = answer
  if (session) scheduleRenewal(session, renewAfter(session.expires_in))
  // Nobody has to sign in again for that: the next answer has the token.
  else if (answer.issuer_away) expiry = setTimeout(() => void recall(), 5000)
  set({
    status: session ? 'in' : 'out',
    session,
    issuer: ways.issuer,
    builtInUrl: ways.built_in_url,
    development: ways.development,
    whyNot: ways.why_not,
    ended: session ? false : state.ended,
    isDisabled: !session && (answer.account_disabled ?? state.isDisabled),
    issuerAway: answer.issuer_away,
    issuerSignOut: answer.issuer_sign_out,
  })
}

function scheduleRenewal(session: Session, after: number) {
  const over = performance.now() + session.expires_in * 1000
  expiry = setTimeout(() => void renew(over), after * 1000)
}

// One page of a browser at a time: many issuers take a refresh token once, and the answer to the first page has the next one for all.
const underLock = <T>(work: () => Promise<T>): Promise<T> => ('locks' in navigator ? navigator.locks.request('cavra-session', work) : work())

async function fetchSession(): Promise<Answer> {
  return underLock(async () => {
    const answer = await fetch(at('/auth/session'), { signal: AbortSignal.timeout(30_000) })
    if (!answer.ok) throw new Error(`${answer.status}`)
    return (await answer.json()) as Answer
  })
}

/** Asks who is signed in at this browser. */
export async function recall(): Promise<void> {
  try {
    applyAnswer(await fetchSession())
  } catch {
    set({ status: 'unreachable' })
  }
}

/** Gets the next token before this one is over. Without one, this one counts to its end. */
async function renew(over: number): Promise<void> {
  const before = state.session
  const answer = await fetchSession().catch(() => null)
  // Signed out, or in as somebody else, meanwhile.
  if (!before || state.session !== before) return
  const left = (over - performance.now()) / 1000
  if (answer?.session && (answer.session.token !== before.token || left > 90)) applyAnswer(answer)
  // Whole seconds were told: the last look is after the end, when the API says why there is no other.
  else if (left > -1) expiry = setTimeout(() => void renew(over), Math.min(10, left + 1.5) * 1000)
  else endSession(answer)
}

/**
 * After the API refused a token: whether there is another one now. A page that slept has a token that ended long ago, though its person may still be
 * signed in. If there is none, the page asks to sign in again.
 */
export async function renewed(refused: string | null): Promise<boolean> {
  if (state.status === 'in' && token() === refused) {
    const answer = await fetchSession().catch(() => null)
    if (state.status !== 'in' || token() !== refused) return token() !== null
    if (answer?.session && answer.session.token !== refused) applyAnswer(answer)
    else endSession(answer)
  }
  return token() !== null
}

function endSession(answer: Answer | null) {
  endedSession = state.session && { ...state.session, token: '' }
  set({ ended: true })
  if (answer) applyAnswer({ ...answer, session: null })
  else set({ status: 'unreachable', session: null })
}

/** Signs in with a token, or as somebody of the development issuer. */
export async function signIn(as: { token: string } | { subject: string }, switchedFrom: string | null = null): Promise<string | null> {
  try {
    const answer = await fetch(at('/auth/session'), { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(as) })
    const body: unknown = await answer.json()
    if (!answer.ok) return (body as { detail?: string }).detail ?? 'Sign-in failed. Try again.'
    set({ switchedFrom })
    applyAnswer(body as Answer)
    return null
  } catch {
    return 'Cannot reach the server.'
  }
}

export async function signOut(): Promise<void> {
  const answer = await fetch(at('/auth/session'), { method: 'DELETE' }).catch(() => null)
  if (answer?.ok) applyAnswer((await answer.json()) as Answer)
  else set({ status: 'unreachable', session: null })
  set({ ended: false })
}

export const token = (): string | null => state.session?.token ?? null
export const useSignIn = (): SignIn => useSyncExternalStore(watch, () => state)

/** The person signed in; pages are only shown to one. */
export function useMe(): Session & { can: (role: string) => boolean } {
  const { session } = useSignIn()
  // A hidden page keeps its forms, which it would drop for a person without roles.
  const who = session ?? endedSession ?? { token: '', expires_at: '', expires_in: 0, subject: '', tenant: '', roles: [] }
  return { ...who, can: (role) => who.roles.includes(role) }
}
