interface Props {
  title: string
  /** A short note or buttons, shown next to the title. */
  tools?: React.ReactNode
  children: React.ReactNode
}

/** A titled section of a page. */
export const Panel = ({ title, tools, children }: Props) => (
  <section className="panel" aria-label={title}>
    <header>
      <h2 className="grow">{title}</h2>
      {tools}
    </header>
    {children}
  </section>
)
