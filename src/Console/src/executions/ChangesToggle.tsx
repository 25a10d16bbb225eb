/** Switches a list or report between changes and all runs. */
export const ChangesToggle = ({ isOn, onChange }: { isOn: boolean; onChange: (isOn: boolean) => void }) => (
  <button type="button" className="button" aria-pressed={isOn} onClick={() => onChange(!isOn)}>
    Changes only
  </button>
)
