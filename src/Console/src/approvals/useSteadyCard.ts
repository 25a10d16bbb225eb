import { useLayoutEffect, useRef, useState, type RefObject } from 'react'
import { useSettling } from './useSettling'

/** Keeps a card from shrinking when its buttons go, and reports when the cards above have moved it. */
export function useSteadyCard(hasButtons: boolean): { ref: RefObject<HTMLElement | null>; minHeight: number; isSettling: boolean } {
  const ref = useRef<HTMLElement>(null)
  const [height, setHeight] = useState(0)
  const { isSettling, unsettle } = useSettling(false)
  useLayoutEffect(() => {
    const card = ref.current
    if (!card || !hasButtons) return
    let top = card.offsetTop
    const observer = new ResizeObserver(() => {
      if (card.offsetTop !== top) unsettle()
      top = card.offsetTop
      setHeight(card.getBoundingClientRect().height)
    })
    setHeight(card.getBoundingClientRect().height)
    observer.observe(card)
    observer.observe(card.parentElement!)
    return () => observer.disconnect()
  }, [hasButtons, unsettle])
  return { ref, minHeight: hasButtons ? 0 : height, isSettling }
}
