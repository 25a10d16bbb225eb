import { useId, useRef, useState } from 'react'

interface Props {
  /** What the button says. */
  children: React.ReactNode
  /** Its name, where that is more than its words. */
  label?: string
  look?: string
  /** Renders the content only while the popup is open, for content that sends requests. */
  isLazy?: boolean
  /** What it opens; `close` closes it again. */
  content: (close: () => void) => React.ReactNode
}

/** A button that opens a small box on top of everything. The browser closes it on Escape and on a press elsewhere, and gives the focus back. */
export function Popup({ children, label, look = '', isLazy, content }: Props) {
  const id = useId()
  const [isOpen, setOpen] = useState(false)
  const button = useRef<HTMLButtonElement>(null)
  const box = useRef<HTMLDivElement>(null)
  // It lies in no box of the page: its place is worked out each time that it opens.
  const place = () => {
    const [from, to] = [button.current?.getBoundingClientRect(), box.current]
    if (!from || !to) return
    const [width, isRight] = [document.documentElement.clientWidth, from.left + from.right > document.documentElement.clientWidth]
    to.style.top = `${from.bottom + 4}px`
    to.style.left = isRight ? 'auto' : `${from.left}px`
    to.style.right = isRight ? `${width - from.right}px` : 'auto'
  }
  return (
    <>
      <button type="button" ref={button} className={`button small ${look}`} popoverTarget={id} aria-label={label} title={label}>
        {children}
      </button>
      <div id={id} ref={box} popover="auto" className="popup" onBeforeToggle={place} onToggle={(e) => setOpen(e.newState === 'open')}>
        {(isOpen || !isLazy) && content(() => box.current?.hidePopover())}
      </div>
    </>
  )
}
