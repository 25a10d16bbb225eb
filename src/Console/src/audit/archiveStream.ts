/** How much of an evidence archive has arrived. `total` is missing if the server did not send the number of runs. */
export interface ArchiveProgress {
  runs: number
  total: number | undefined
  bytes: number
}

const interrupted = 'The export was interrupted, so no file was saved. Try again.'

const encode = (text: string): Uint8Array => new TextEncoder().encode(text)
const fileHeader = encode('PK\x03\x04')
const endRecord = encode('PK\x05\x06')
const bundleName = encode('evidence-')

// A ZIP file header has 30 bytes before the file name.
const nameOffset = 30
const patternLength = nameOffset + bundleName.length
const endRecordLength = 22

const hasBytesAt = (data: Uint8Array, at: number, expected: Uint8Array): boolean => expected.every((byte, n) => data[at + n] === byte)

function countBundles(data: Uint8Array): number {
  let count = 0
  for (let at = data.indexOf(0x50); at >= 0; at = data.indexOf(0x50, at + 1)) {
    if (hasBytesAt(data, at, fileHeader) && hasBytesAt(data, at + nameOffset, bundleName)) count++
  }
  return count
}

/** Checks that the file ends with its own ZIP directory. Each bundle in the archive also ends with one, but at another offset. */
function isCompleteZip(tail: Uint8Array, length: number): boolean {
  const at = tail.length - endRecordLength
  if (!hasBytesAt(tail, at, endRecord)) return false
  const record = new DataView(tail.buffer, tail.byteOffset + at)
  const [size, offset] = [record.getUint32(12, true), record.getUint32(16, true)]
  // Beyond 4 GiB, the offset is stored in a separate ZIP64 record.
  return offset === 0xffffffff || offset + size + endRecordLength === length
}

/** Reads an evidence archive and reports the progress after each chunk. Throws if the archive does not arrive completely. */
export async function readArchive(response: Response, report: (progress: ArchiveProgress) => void): Promise<Blob> {
  const total = Number(response.headers.get('X-Cavra-Run-Count')) || undefined
  const reader = response.body?.getReader()
  const chunks: Blob[] = []
  let [runs, bytes, tail] = [0, 0, new Uint8Array()]
  for (;;) {
    const next = await reader?.read().catch((cause: unknown) => {
      throw new Error(interrupted, { cause })
    })
    if (!next || next.done) break
    const data = new Uint8Array(tail.length + next.value.length)
    data.set(tail)
    data.set(next.value, tail.length)
    // Keep the end of the chunk, in which a header may have started.
    tail = data.slice(1 - patternLength)
    runs += countBundles(data)
    bytes += next.value.length
    // The browser can move blobs to disk, unlike arrays.
    chunks.push(new Blob([next.value]))
    report({ runs: Math.min(runs, total ?? runs), total, bytes })
  }
  if (!isCompleteZip(tail, bytes)) throw new Error(interrupted)
  return new Blob(chunks, { type: 'application/zip' })
}
