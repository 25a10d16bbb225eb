import { Icon } from '../design/Icon'
import './demo.css'

/** Stands on every page of the static demo. */
export const DemoNote = () => (
  <div className="demo-note" role="note">
    <Icon name="info" size={14} /> <span>
      <strong>Demo</strong> with sample data. Nothing is run or changed.
    </span>
  </div>
)
