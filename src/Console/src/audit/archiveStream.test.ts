import { expect, test } from 'vitest'
import { type ArchiveProgress, readArchive } from './archiveStream'

const encode = (text: string): number[] => [...new TextEncoder().encode(text)]
const uint32 = (n: number): number[] => [...new Uint8Array(new Uint32Array([n]).buffer)]
const zeros = (length: number): number[] => new Array<number>(length).fill(0)
const member = (name: string, content: number[]): number[] => [...encode('PK\x03\x04'), ...zeros(26), ...encode(name), ...content]
const zip = (members: number[]): number[] => [...members, ...zeros(9), ...encode('PK\x05\x06'), ...zeros(8), ...uint32(9), ...uint32(members.length), 0, 0]

const bundle = zip(member('events.ndjson', encode('{}')))
const archive = new Uint8Array(zip([...member('evidence-2.zip', bundle), ...member('evidence-1.zip', bundle), ...member('runs.csv', encode('evidence-1.zip'))]))

function respond(data: Uint8Array, chunkSize: number, headers: Record<string, string> = {}): Response {
  const body = new ReadableStream<Uint8Array>({
    start(controller) {
      for (let at = 0; at < data.length; at += chunkSize) controller.enqueue(data.slice(at, at + chunkSize))
      controller.close()
    },
  })
  return new Response(body, { headers })
}

test.each([1, 7, 39, 1000])('counts each bundle once in chunks of %i bytes', async (chunkSize) => {
  const reports: ArchiveProgress[] = []
  const file = await readArchive(respond(archive, chunkSize, { 'X-Cavra-Run-Count': '3' }), (p) => reports.push(p))
  expect(reports.at(-1)).toEqual({ runs: 2, total: 3, bytes: archive.length })
  expect(new Uint8Array(await file.arrayBuffer())).toEqual(archive)
})

test('rejects an archive that ends early, even at the end of a bundle', async () => {
  for (let length = 0; length < archive.length; length++) {
    await expect(readArchive(respond(archive.slice(0, length), 1000), () => undefined)).rejects.toThrow('interrupted')
  }
})

test('explains a lost connection', async () => {
  const body = new ReadableStream({ pull: (controller) => controller.error(new TypeError('network error')) })
  await expect(readArchive(new Response(body), () => undefined)).rejects.toThrow('no file was saved')
})
