import type { ReactNode } from 'react'
import type { ApprovalItem } from '../api/shapes'
import type { ApprovalStep, NamedValue, StoredScript } from '../api/wire'
import { Command, formatAsTyped } from '../design/Command'
import { Fields } from '../design/Fields'
import { Mark } from '../design/Mark'
import { commandLine, count } from '../design/text'
import { fileTexts, otherTargets } from '../design/Where'
import { splitEdit } from '../diff/edits'
import { targetKinds } from '../targets/kinds'
import { findTarget, listStepFields } from '../targets/reference'
import { UserText } from '../workspace/UserText'
import { Documents } from './Documents'
import { describePlace, findField } from './places'
import { getReversibility, reversibilityLooks } from './reversibility'
import { stepsOf } from './steps'
import { listUndoWarnings } from './undoWarnings'

const isDeclinedPreview = ({ name, value }: NamedValue): boolean => name === 'preview' && value.startsWith('none (')

/** Fields that describe how Cavra previews and restores a step. They are under Details. */
const isMechanism = (field: NamedValue): boolean => (field.name === 'preview' && !isDeclinedPreview(field)) || field.name === 'restores'

const isRedundantLock = (lock: string): boolean =>
  targetKinds.some(({ redundantLockPrefix }) => redundantLockPrefix !== undefined && lock.startsWith(redundantLockPrefix))

/** The step's program receives the target's credential, which no other kind of target passes on. */
const usesTargetLogin = (step: ApprovalStep): boolean => findField(step, 'target') !== undefined

function listFields(step: ApprovalStep): NamedValue[] {
  const hasTarget = findTarget(step) !== undefined
  const access = [
    ...otherTargets(step.targets, step.hosts ?? []).filter((target) => !step.hosts?.length && !isRedundantLock(target)),
    ...step.writable.map((path) => `writes to ${path}`),
    ...(hasTarget ? [] : step.network.map((address) => `connects to ${address}`)),
    ...(usesTargetLogin(step) ? step.credentials.map((id) => `uses the credential ${id}`) : []),
    ...fileTexts(step.files),
  ]
  const fields = listStepFields(step)
    .filter((field) => field.name !== 'listed_in_step')
    // A command always starts in the folder that it has brought.
    .filter((field) => field.name !== 'cwd' || !findField(step, 'folder'))
    .filter((field) => !isMechanism(field) || getReversibility(step) === 'partial')
  return [
    ...fields.map((field) => (field.name === 'become' ? { ...field, name: 'runs as' } : field)),
    ...(step.when ? [{ name: 'only when', value: step.when }] : []),
    ...(access.length > 0 ? [{ name: 'access', value: access.join(' · ') }] : []),
  ]
}

function describeLoops(steps: readonly ApprovalStep[]): string {
  const loops = steps.filter((step) => findField(step, 'for_each')).length
  if (loops === 0) return ''
  return loops === steps.length ? ', repeated for each item' : `, ${loops} repeated for each item`
}

/** Nothing runs these words. The step's name says which run it undoes. */
const isAutomaticUndo = (item: ApprovalItem, command: string | string[]): boolean =>
  item.runbook_id === 'undo' && commandLine(command).startsWith('undo run ')

const hideUploadFolder = (command: string | string[], step: ApprovalStep | undefined) =>
  step && findField(step, 'upload') && Array.isArray(command) ? command.map((word) => word.replace(/^\/run\/cavra\/files\/\w+\//, '')) : command

const includesField = (fields: readonly NamedValue[], { name, value }: NamedValue) =>
  fields.some((field) => field.name === name && field.value === value)

/** Every command with its rollback. `ApprovalEffect` shows the patch of an edit. Settings that all steps share are listed once. */
export function ApprovalCommands({ item, showsUndo = true }: { item: ApprovalItem; showsUndo?: boolean }): ReactNode {
  const steps = stepsOf(item)
  // The request's summary, which is shown together with the undo, has these warnings.
  const warnings = showsUndo ? listUndoWarnings(item) : []
  const isRepeatedWarning = ({ name, value }: NamedValue) => name === 'description' && warnings.includes(value)
  const fields = steps.map(({ about }) => (about ? listFields(about).filter((field) => !isRepeatedWarning(field)) : []))
  const shared = steps.length > 1 ? fields[0]!.filter((field) => fields.every((others) => includesField(others, field))) : []
  // The summary already has the effect of a single command.
  const showsMarks = showsUndo && steps.length > 1 && item.runbook_id !== 'undo'
  const hasSeveralPlaces = new Set(item.steps.map(describePlace)).size > 1
  return (
    <div className="stack tight">
      <h3>{count(steps.length, 'command')}{describeLoops(item.steps)}</h3>
      <Settings fields={shared} />
      <ol className="review-commands" aria-label="Commands">
        {steps.map(({ number, command, about }, index) => (
          <li key={number}>
            <div className="review-step small">
              <span className="grow">
                {!about?.label && <span className="faint">Step {number} </span>}
                {about && item.runbook_id !== 'command' && <UserText>{about.label ?? about.name}</UserText>}
                {about && hasSeveralPlaces && <span className="faint"> on {describePlace(about)}</span>}
              </span>
              {about && showsMarks && <Mark look={reversibilityLooks[getReversibility(about)]} />}
            </div>
            {!isAutomaticUndo(item, command) && (
              <Command command={splitEdit(command)?.header ?? formatAsTyped(item.runbook_id, hideUploadFolder(command, about))} inline />
            )}
            {about?.rollback && !about.rollback.automatic && (
              <div className="review-rollback small">
                Rollback{about.rollback.become && ` as ${about.rollback.become}`}:{' '}
                <Command command={formatAsTyped(item.runbook_id, about.rollback.command)} inline />
              </div>
            )}
            <Settings fields={fields[index]!.filter((field) => !includesField(shared, field))} />
            {about?.scripts?.map((script) => <Script key={script.path} script={script} />)}
          </li>
        ))}
      </ol>
      <Documents item={item} />
    </div>
  )
}

function Script({ script }: { script: StoredScript }): ReactNode {
  return (
    <div className="stack tight small review-script">
      <span>
        Script <UserText>{script.path}</UserText>
      </span>
      {script.text && <Command command={script.text.trimEnd()} />}
      {script.warnings?.map((warning) => (
        <p key={warning} className="tone-wait">
          <UserText>{warning}</UserText>
        </p>
      ))}
    </div>
  )
}

const Settings = ({ fields }: { fields: readonly NamedValue[] }) => fields.length > 0 && <dl className="facts small"><Fields fields={fields} /></dl>
