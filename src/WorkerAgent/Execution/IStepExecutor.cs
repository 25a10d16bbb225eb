using Cavra.Actors.Kubernetes;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>Runs steps. This interface is the boundary between step execution and the rest of the worker.</summary>
internal interface IStepExecutor
{
    /// <summary>Runs one step to completion. Failures of the step or the machine are returned in the result, not thrown.</summary>
    /// <param name="cancellationToken">Kills the process tree. The result's reason is then <c>cancelled</c>.</param>
    Task<StepExecutionResult> RunStepAsync(StepExecution step, IStepObserver observer, CancellationToken cancellationToken);

    /// <summary>
    /// Releases the resources retained for a session's later steps. Called when the session ends or may not continue with its previous
    /// state.
    /// </summary>
    /// <param name="workFolder">The session's work folder.</param>
    Task ReleaseSessionResourcesAsync(string workFolder);
}

/// <summary>Receives the events of a running step, in order.</summary>
internal interface IStepObserver
{
    /// <summary>Called when the sandbox is ready. The command runs only after this call succeeds.</summary>
    /// <exception cref="Journal.StepJournalException">The start could not be persisted.</exception>
    Task OnStartingAsync();

    /// <summary>
    /// Called immediately before each of the step's local or remote commands. Completes when the worker holds a valid lease or the step is
    /// stopped.
    /// </summary>
    Task WaitForLeaseAsync();

    /// <summary>
    /// Receives a chunk of output. No more output is read until the call completes, so the step blocks once its pipes are full.
    /// </summary>
    ValueTask OnOutputAsync(OutputChunk chunk, CancellationToken cancellationToken);
}

/// <summary>A chunk of a step's output.</summary>
/// <param name="SequenceNumber">The 1-based sequence number, shared by both streams of one attempt.</param>
/// <param name="Type"><c>stdout</c>, <c>stderr</c>, <c>status</c>, <c>hosts</c>, <c>kubernetes</c>, <c>file</c> or <c>rows</c>.</param>
/// <param name="Data">At most 32 KiB as UTF-8, with no split characters and no NUL.</param>
internal sealed record OutputChunk(long SequenceNumber, string Type, string Data)
{
    /// <summary>The host that printed the output, if the step runs on hosts.</summary>
    internal string? Host { get; init; }

    /// <summary>The per-host progress, for a chunk of type <c>hosts</c>.</summary>
    internal ImmutableArray<HostProgress> Hosts { get; init; }

    /// <summary>The request, for a chunk of type <c>kubernetes</c>.</summary>
    internal KubernetesRequestRecord? KubernetesRequest { get; init; }

    /// <summary>The changed path, for a chunk of type <c>file</c>.</summary>
    internal FileChangeRecord? FileChange { get; init; }

    /// <summary>The changed table, for a chunk of type <c>rows</c>.</summary>
    internal RowChangeRecord? RowChange { get; init; }

    /// <summary>Whether the chunk records a change for the run's evidence. It is delivered even if the output is discarded.</summary>
    internal bool IsEvidence => KubernetesRequest is not null || FileChange is not null || RowChange is not null;

    /// <summary>
    /// Whether the chunk announces a change that must not happen until the server has stored the chunk. The receiver completes only then, and
    /// throws <see cref="TimeoutException"/> if the server does not confirm it.
    /// </summary>
    internal bool MustBeStored => KubernetesRequest is { StatusCode: null };
}
