import { useQuery } from '@tanstack/react-query'
import { useEffect, useState, type RefObject } from 'react'
import { getBriefRun } from '../api/brief'
import type { ApprovalItem } from '../api/shapes'

/** Only the run knows whether a step is destructive, so it is loaded when the request's card comes into view. */
export function useIsDestructive(item: ApprovalItem, card: RefObject<HTMLElement | null>, isOpen: boolean): boolean {
  const [isVisible, setIsVisible] = useState(false)
  useEffect(() => {
    const observer = new IntersectionObserver((entries) => setIsVisible(entries.some((entry) => entry.isIntersecting)))
    observer.observe(card.current!)
    return () => observer.disconnect()
  }, [card])
  const { data } = useQuery({
    queryKey: ['is-destructive', item.session_id, item.digest],
    queryFn: async () => {
      const run = await getBriefRun(item.session_id)
      return run.steps.some((step) => step.destructive && item.step_numbers.includes(step.step_number))
    },
    enabled: isOpen && isVisible,
    staleTime: Infinity,
  })
  return data ?? false
}
