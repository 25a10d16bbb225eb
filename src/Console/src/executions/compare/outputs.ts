import { api } from '../../api/request'
import type { Session, Step } from '../../api/shapes'
import { spans } from '../../workspace/ansi'
import { stepPairs } from './differences'

/** Bytes of a step's output that are compared. */
export const mostOutput = 128 * 1024

/** Steps whose outputs are compared. */
export const mostSteps = 40

export interface OutputPair {
  number: number
  name: string
  a: string
  b: string
  /** Whether one of them is longer than what is compared. */
  cut: boolean
}

const withoutColours = (text: string) =>
  text
    .replace(/\n$/, '')
    .split('\n')
    .map((line) => spans(line).map((s) => s.text).join(''))
    .join('\n')

async function outputOf(run: Session, step: Step | undefined, signal: AbortSignal): Promise<{ text: string; cut: boolean }> {
  if (!step?.started_at) return { text: '', cut: false }
  const params = { path: { id: run.session_id, step: step.step_number }, query: { limit: mostOutput } }
  const { data, response } = await api.GET('/api/v1/executions/{id}/steps/{step}/output', { params, parseAs: 'text', signal })
  return { text: withoutColours(data ?? ''), cut: Number(response.headers.get('X-Output-Total') ?? 0) > mostOutput }
}

/** What the steps of two runs printed, a step at a time. */
export async function outputPairs(a: Session, b: Session, signal: AbortSignal): Promise<OutputPair[]> {
  const pairs: OutputPair[] = []
  for (const { number, a: first, b: second } of stepPairs(a, b).slice(0, mostSteps)) {
    const [one, other] = await Promise.all([outputOf(a, first, signal), outputOf(b, second, signal)])
    const { name } = (second ?? first)!
    if (one.text || other.text) pairs.push({ number, name, a: one.text, b: other.text, cut: one.cut || other.cut })
  }
  return pairs
}
