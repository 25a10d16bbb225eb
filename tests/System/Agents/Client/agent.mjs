// Does what an assistant does for somebody who typed "the disk on app-1 is full", and prints what it was told, a JSON object on a line for each call.
// node agent.mjs PROGRAM ARGUMENT...: the server to start.
import { Client } from '@modelcontextprotocol/sdk/client/index.js'
import { StdioClientTransport } from '@modelcontextprotocol/sdk/client/stdio.js'

const [command, ...args] = process.argv.slice(2)
const client = new Client({ name: 'test-agent', version: '1.0.0' })
await client.connect(new StdioClientTransport({ command, args, env: process.env }))

const call = async (name, parameters) => {
  const answer = await client.callTool({ name, arguments: parameters })
  console.log(JSON.stringify({ tool: name, refused: answer.isError === true, text: answer.content[0].text }))
  return answer.content[0].text
}

const { tools } = await client.listTools()
console.log(JSON.stringify({ tools: tools.map((tool) => tool.name) }))
const [runbook] = JSON.parse(await call('find_runbooks', { words: 'disk app' }))
const started = JSON.parse(await call('start_run', { runbook_id: runbook.runbook_id, ticket_id: 'INC-AGENT', reason: 'the disk on app-1 is full' }))
// A wait ends early only for a new request, and the request may already be pending.
for (let tries = 0; tries < 60; tries++) {
  const answer = await client.callTool({ name: 'get_run', arguments: { run: started.session_id, wait_seconds: 1 } })
  if (JSON.parse(answer.content[0].text).waits_for?.length > 0) break
}
await call('get_run', { run: started.session_id })
await call('read_output', { run: started.session_id, step: 1 })
await call('approve_step', { run: started.session_id, step: 2 }).catch((error) => console.log(JSON.stringify({ tool: 'approve_step', refused: true, text: error.message })))
await client.close()
