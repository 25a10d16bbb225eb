import { useState } from 'react'
import { useMe } from '../api/session'
import type { ApprovalItem } from '../api/shapes'
import { getRequestKey } from './slots'

// Drafts stay in memory, because the server has not masked their secrets yet.
const drafts = new Map<string, string>()

/** A comment that is still there after its request has expired and been renewed. */
export function useDraftComment(item: ApprovalItem): [string, (comment: string) => void] {
  const key = `${useMe().subject} ${item.session_id} ${getRequestKey(item)}`
  const [comment, setComment] = useState(drafts.get(key) ?? '')
  const change = (text: string) => {
    if (text) drafts.set(key, text)
    else drafts.delete(key)
    setComment(text)
  }
  return [comment, change]
}
