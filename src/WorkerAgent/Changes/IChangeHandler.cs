using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;

namespace Cavra.Actors.WorkerAgent.Changes;

/// <summary>
/// Inspects, previews, applies and restores one kind of reversible change (ADR 37). <see cref="ChangeRunner"/> decides which of them to call.
/// A method throws <see cref="StepStartException"/> if it cannot begin.
/// </summary>
internal interface IChangeHandler
{
    /// <summary>Returns whether all of the step's commands must run through this handler.</summary>
    bool CanHandle(StepExecution step);

    /// <summary>Returns the result of an attempt that neither previews nor changes anything, such as a repeated health check, or null.</summary>
    Task<StepExecutionResult?> TryAnswerAsync(CommandInvocation invocation, CancellationToken cancellationToken) =>
        Task.FromResult<StepExecutionResult?>(null);

    /// <summary>Returns why an approved command must not start, apart from a changed preview, or null.</summary>
    Task<StepExecutionResult?> CheckAsync(CommandInvocation invocation, CancellationToken cancellationToken) =>
        Task.FromResult<StepExecutionResult?>(null);

    /// <summary>
    /// Performs a preview without a step number (<see cref="PlannedStep.Inspection"/>). Nobody has approved the command, so it must have no
    /// effect. On a single target, a result without outputs is only an estimate.
    /// </summary>
    Task<StepExecutionResult> InspectAsync(CommandInvocation invocation, CancellationToken cancellationToken) =>
        PreviewAsync(invocation, cancellationToken);

    /// <summary>
    /// Finds out what the command would change, without changing it. The output is the text for approvers, and
    /// <see cref="StepExecutionResult.Preview"/> holds the changes.
    /// </summary>
    Task<StepExecutionResult> PreviewAsync(CommandInvocation invocation, CancellationToken cancellationToken);

    /// <summary>
    /// Returns the approved preview if <see cref="ApplyAsync"/> can confirm it by itself, or else null. If it is outdated, the result of that
    /// method is <c>not_run</c> with <c>digest_mismatch</c>.
    /// </summary>
    StepExecutionResult? TakeCachedPreview(CommandInvocation invocation) => null;

    /// <summary>
    /// Runs the command. If the step has <see cref="StepExecution.SavedObjects"/>, each object must be saved before it changes. If it has an
    /// <see cref="StepExecution.ApprovedPreview"/>, the handler verifies each change against it, and the step fails on any other change.
    /// </summary>
    Task<StepExecutionResult> ApplyAsync(CommandInvocation invocation, CancellationToken cancellationToken);

    /// <summary>Does the same for hosts that share one process. Only a handler for steps on hosts is asked to.</summary>
    Task<IReadOnlyDictionary<string, StepExecutionResult>> ApplyToBatchAsync(
        CommandInvocation invocation, ImmutableArray<PlannedHost> hosts, CancellationToken cancellationToken) => throw new NotSupportedException();

    /// <summary>Connects to the target and undoes the step's saved changes, on all of its hosts if it has any.</summary>
    Task<StepExecutionResult> RestoreAsync(CommandInvocation invocation, CancellationToken cancellationToken);
}
