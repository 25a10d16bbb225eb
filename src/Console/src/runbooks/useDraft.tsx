import { useBlocker } from '@tanstack/react-router'
import { useCallback, useRef, useState } from 'react'
import { useMe } from '../api/session'
import { Dialog } from '../design/Dialog'
import { draftKey, dropDraft, readDraft, writeDraft, type Draft } from './drafts'

interface Stored {
  text: string
  digest: string | undefined
}

/** The editor's text, kept in this browser tab until it is stored or discarded. */
export function useDraft(id: string, stored: Stored) {
  const key = draftKey(useMe(), id)
  const [found, setFound] = useState<Draft | null>(() => {
    const draft = readDraft(key)
    return draft?.text === stored.text ? null : draft
  })
  const [text, setText] = useState(found?.text ?? stored.text)
  const [digest, setDigest] = useState(found ? found.digest : stored.digest)
  const [isKept, setIsKept] = useState(true)
  return {
    text,
    /** Of the version that the text began with: a save is refused when somebody else stored another one meanwhile. */
    digest,
    /** When the text was typed that an earlier visit left behind; null when there was none. */
    restored: found?.at ?? null,
    isChanged: text !== stored.text,
    /** Whether the text survives leaving the page. */
    isKept,
    type: (next: string) => {
      setText(next)
      if (next === stored.text) dropDraft(key)
      else setIsKept(writeDraft(key, { text: next, digest, at: new Date().toISOString() }))
    },
    /** Takes the stored version instead. */
    discard: () => {
      dropDraft(key)
      setFound(null)
      setText(stored.text)
      setDigest(stored.digest)
    },
    forget: () => dropDraft(key),
  }
}

/** Asks before the page is left with text that is not stored; `free` lets the next change of the address pass. */
export function useLeaveQuestion(isChanged: boolean, isKept: boolean): { question: React.ReactNode; free: () => void } {
  const asks = useRef(isChanged)
  asks.current = isChanged
  const isFree = useRef(false)
  const [answer, setAnswer] = useState<((stay: boolean) => void) | null>(null)
  useBlocker({
    shouldBlockFn: useCallback(() => (asks.current && !isFree.current ? new Promise<boolean>((resolve) => setAnswer(() => resolve)) : false), []),
    enableBeforeUnload: useCallback(() => asks.current && !isFree.current, []),
  })
  const close = (stay: boolean) => {
    answer?.(stay)
    setAnswer(null)
  }
  const question = answer && (
    <Dialog
      title="Leave without saving?"
      onClose={() => close(true)}
      footer={
        <>
          <button type="button" className="button" data-first onClick={() => close(true)}>
            Stay
          </button>
          <button type="button" className={`button ${isKept ? 'primary' : 'danger'}`} onClick={() => close(false)}>
            Leave
          </button>
        </>
      }
    >
      <p className="muted">
        {isKept
          ? 'Your draft is kept in this browser tab and restored the next time you open the editor.'
          : 'Your changes will be lost, because this browser cannot save drafts.'}
      </p>
    </Dialog>
  )
  return { question, free: () => (isFree.current = true) }
}
