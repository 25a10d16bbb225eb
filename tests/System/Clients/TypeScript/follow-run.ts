// Starts a runbook and prints the type of each event until the run ends. `api.d.ts` is generated from the OpenAPI document.
import createClient from 'openapi-fetch'
import type { paths } from './api.js'

const client = createClient<paths>({
  baseUrl: process.env['CAVRA_API'],
  headers: { Authorization: `Bearer ${process.env['CAVRA_TOKEN'] ?? ''}` },
})

const started = await client.POST('/api/v1/executions', {
  params: { header: { 'Idempotency-Key': crypto.randomUUID() } },
  body: { runbook_id: 'rb-check-worker', ticket_id: 'TYPESCRIPT-1', environment: 'dev' },
})
if (started.error) throw new Error(`${started.error.code}: ${started.error.detail}`)

let since = 0
let hasEnded = false
while (!hasEnded) {
  const page = await client.GET('/api/v1/executions/{id}/events', {
    params: { path: { id: started.data.session_id }, query: { since, wait: 25 } },
  })
  if (page.error) throw new Error(`${page.error.code}: ${page.error.detail}`)
  for (const event of page.data.events) console.log(event.event)
  since = page.data.next
  hasEnded = page.data.end
}
