import createClient, { type ClientPathsWithMethod, type MaybeOptionalInit, type MethodResponse } from 'openapi-fetch'
import { base } from './base'
import { noteAnswered } from './connection'
import { noteNameCount } from './nameCount'
import { renewed, token } from './session'
import type { paths } from './wire'

export interface Rule {
  id: string
  reason: string
}

/** A refusal of the API (RFC 9457), with its stable code; `code` is `unreachable` when nothing answered. */
export class Problem extends Error {
  readonly code: string
  readonly status: number
  readonly errors: Record<string, string[]>
  readonly rules: Rule[]
  readonly body: Record<string, unknown>

  constructor(status: number, body: Record<string, unknown>) {
    super(asSentence(String(body['detail'] ?? body['title'] ?? 'The request failed')))
    this.name = 'Problem'
    this.status = status
    this.code = String(body['code'] ?? (status === 0 ? 'unreachable' : 'unknown'))
    this.errors = (body['errors'] ?? {}) as Record<string, string[]>
    this.rules = (body['rules'] ?? []) as Rule[]
    this.body = body
  }

  /** What is wrong with each field; else the message. */
  get words(): string {
    const fields = Object.entries(this.errors).map(([name, said]) => asSentence(`${name} ${said.join('; ')}`))
    return fields.join(' ') || this.message
  }
}

/** Refusals come as sentences or as parts of one; people read sentences. A name such as `runbook_id` stays as it is written. */
export const asSentence = (text: string): string => text.replace(/^[a-z]+(?=[ ,])/, (word) => word.charAt(0).toUpperCase() + word.slice(1)).replace(/(?<=[\w)"'])$/, '.')

const mostTries = 4

// Not now: the API is starting or overloaded (503, 429), or a proxy before it finds it away (502, 504).
const passingStatus = [429, 502, 503, 504]

/** A key that makes a repeat harmless. `crypto.randomUUID` is missing on plain HTTP beyond this machine. */
export const newKey = (): string => Array.from(crypto.getRandomValues(new Uint8Array(16)), (b) => b.toString(16).padStart(2, '0')).join('')

/**
 * Sends a request; answers the response when it is good. A POST carries one idempotency key through all its tries, so that a lost answer does not become a second
 * action; what failed for a moment is tried again up to three times.
 */
async function send(request: Request, keepsGrants = true): Promise<Response> {
  const { headers, signal } = request
  if (request.method === 'POST' && !headers.has('Idempotency-Key')) headers.set('Idempotency-Key', newKey())
  if (request.method === 'PUT' && keepsGrants) headers.set('Prefer', 'keep-grants')
  else if (request.method === 'PUT') headers.delete('Prefer')
  for (let attempt = 1; ; attempt++) {
    const bearer = token()
    if (bearer) headers.set('Authorization', `Bearer ${bearer}`)
    // A page can still start a request between the sign-out and its removal.
    else if (!headers.has('Authorization')) throw new Problem(401, { code: 'unauthorized', detail: 'You are signed out.' })
    const answer = await fetch(request.clone()).catch((e: unknown) => {
      if (signal.aborted) throw e
      return null
    })
    const passing = answer === null || passingStatus.includes(answer.status)
    noteAnswered(!passing || answer?.status === 429)
    if (passing && attempt < mostTries) {
      const seconds = Number(answer?.headers.get('Retry-After') ?? 0)
      await new Promise((resolve) => setTimeout(resolve, Math.min(5000, Math.max(seconds * 1000, 250 * 2 ** attempt))))
      continue
    }
    if (answer === null || answer.status === 502 || answer.status === 504) throw new Problem(0, { detail: 'Cannot reach the server. Nothing was lost. Try again when the server is available.' })
    noteNameCount(answer)
    if (answer.ok) return answer
    if (answer.status === 401 && (await renewed(bearer)) && attempt < mostTries) continue
    const problem = new Problem(answer.status, await answer.json().then((b: unknown) => b as Record<string, unknown>, () => ({})))
    if (problem.code === 'grant_would_end' && confirm(`${problem.message} Save it anyway?`)) return send(request, false)
    if (problem.code === 'confirmation_required') location.assign(String(problem.body['confirmation_url']))
    throw problem
  }
}

/** A query as text; what is empty is left out, and a list names its parameter once for each value. */
function queryText(query: object): string {
  const all = new URLSearchParams()
  for (const [name, value] of Object.entries(query)) for (const one of [value].flat()) if (one !== undefined && one !== null && one !== '') all.append(name, String(one))
  return all.toString()
}

/** The whole client, for answers whose headers count too. */
export const api = createClient<paths>({ baseUrl: base, fetch: send, querySerializer: queryText })

// Words come from forms and addresses as people typed them: the API says which it knows.
type Typed<T> = T extends string ? string : T extends object ? { [K in keyof T]: Typed<T[K]> } : T

type Method = 'get' | 'post' | 'put' | 'delete'
type Path<M extends Method> = ClientPathsWithMethod<typeof api, M>
type Given<M extends Method, P extends Path<M>> = Typed<Pick<NonNullable<MaybeOptionalInit<paths[P], M>>, 'params' | 'body'>>
type Init<M extends Method, P extends Path<M>> = Given<M, P> & { signal?: AbortSignal; headers?: Record<string, string>; bodySerializer?: () => BodyInit }
type Call<M extends Method> = <P extends Path<M>>(
  path: P,
  ...init: Given<M, P> extends { params: unknown } | { body: unknown } ? [Init<M, P>] : [Init<M, P>?]
) => Promise<MethodResponse<typeof api, M, P>>

/** The body that a path takes. */
export type BodyOf<M extends Method, P extends Path<M>> = NonNullable<Given<M, P>['body']>

/** The query that a path takes. */
export type QueryOf<P extends Path<'get'>> = Typed<NonNullable<paths[P]['get']['parameters']['query']>>

// What the API refuses, `send` throws: there are always data.
const call = <M extends Method>(method: M) => (async (path: never, init: never) => (await api.request(method, path, init)).data) as unknown as Call<M>

const unanswered = new Map<string, Promise<unknown>>()

/** A second click repeats a request that has no answer yet. It gets the first one's answer, so that no button acts twice. */
function once<M extends Method>(method: M): Call<M> {
  const request = call(method) as unknown as (path: string, init?: object) => Promise<unknown>
  return ((path: string, init: object = {}) => {
    // A file has no text to compare, and a request with a signal belongs to one caller.
    if ('signal' in init || 'bodySerializer' in init) return request(path, init)
    const key = JSON.stringify([token(), method, path, init])
    const answer = unanswered.get(key) ?? request(path, init).finally(() => unanswered.delete(key))
    unanswered.set(key, answer)
    return answer
  }) as unknown as Call<M>
}

/** Calls of the API. Parameters, body and answer have the types that the API's document gives them for the path. */
export const get = call('get')
export const post = once('post')
export const put = once('put')
export const remove = once('delete')

/** The answer of a path of which the document has an example and no schema. */
export const byExample = <T>(answer: Promise<unknown>) => answer as Promise<T>

/** Gets a file as it is. */
export const getFile = async <P extends Path<'get'>>(path: P, init: Init<'get', P>): Promise<Blob> =>
  (await api.request('get', path as never, { ...init, parseAs: 'blob' } as never)).data as unknown as Blob

/** Starts a download and returns the response with its body unread. */
export const getStream = async <P extends Path<'get'>>(path: P, init: Init<'get', P>): Promise<Response> =>
  (await api.request('get', path as never, { ...init, parseAs: 'stream' } as never)).response

/** A body that is sent as it stands. */
export const asItIs = (body: string | File, type: string, headers: Record<string, string> = {}) => ({
  body: body as never,
  bodySerializer: () => body,
  headers: { ...headers, 'Content-Type': type },
})
