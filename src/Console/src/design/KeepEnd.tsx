import { UserText } from '../workspace/UserText'
import './keepend.css'

const shortest = 24
const kept = 10
// Letters that run from right to left would stand in another order in two parts.
const plain = /^[\x20-\x7e]+$/

/** A name in one line. Where it is cut, its end stays: that is where long tickets of one team differ. Titles are cut at the end. */
export const KeepEnd = ({ children }: { children: string }) =>
  children.length < shortest || children.includes(' ') || !plain.test(children) ? (
    <UserText>{children}</UserText>
  ) : (
    <span className="keep-end" title={children}>
      <span className="clip">
        <UserText>{children.slice(0, -kept)}</UserText>
      </span>
      <span>
        <UserText>{children.slice(-kept)}</UserText>
      </span>
    </span>
  )
