import { answer, type Answer } from './answers'
import { eventsOf } from './history'

const respond = (a: Answer): Response => {
  if ('json' in a) return Response.json(a.json)
  if ('text' in a) return new Response(a.text, { headers: { 'Content-Type': a.type } })
  return Response.json({ status: a.status, code: a.code, title: 'Request denied', detail: a.detail }, { status: a.status, headers: { 'Content-Type': 'application/problem+json' } })
}

/** Plays a session's events once and says that there are no more. */
class DemoSocket extends EventTarget {
  onopen: (() => void) | null = null
  onmessage: ((message: { data: string }) => void) | null = null
  onclose: ((end: { code: number }) => void) | null = null

  constructor(address: string) {
    super()
    const { pathname, searchParams } = new URL(address)
    const events = eventsOf(Number(pathname.split('/').at(-1))).filter((e) => e.event_id > Number(searchParams.get('last_event_id') ?? 0))
    setTimeout(() => {
      this.onopen?.()
      for (const event of events) this.onmessage?.({ data: JSON.stringify(event) })
      this.onclose?.({ code: 1000 })
    })
  }

  close(): void {
    this.onclose = null
  }
}

/** Puts the demo's data where the console looks for the API. No request leaves the page. */
export function installDemo(): void {
  window.fetch = async (input, init) => {
    const request = new Request(input, init)
    return respond(answer(request.method, new URL(request.url), await request.text()))
  }
  window.WebSocket = DemoSocket as unknown as typeof WebSocket
}
