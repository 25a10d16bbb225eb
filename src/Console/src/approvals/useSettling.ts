import { useCallback, useEffect, useState } from 'react'

/** Longer than a double click, and shorter than reading a request. */
const settlingMs = 1000

/** Tracks the moment after a request has moved or appeared, in which a click was probably aimed at something else. */
export function useSettling(isInitiallySettling: boolean): { isSettling: boolean; unsettle: () => void } {
  const [moves, setMoves] = useState(Number(isInitiallySettling))
  useEffect(() => {
    const timer = setTimeout(() => setMoves(0), settlingMs)
    return () => clearTimeout(timer)
  }, [moves])
  return { isSettling: moves > 0, unsettle: useCallback(() => setMoves((count) => count + 1), []) }
}
