using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>
/// A step executor that runs nothing and succeeds immediately. <c>./cavra bench</c> uses it to measure everything except the process
/// itself; the journal, the channel and all checks still run.
/// </summary>
internal sealed class NoopStepExecutor : IStepExecutor
{
    /// <inheritdoc/>
    public async Task<StepExecutionResult> RunStepAsync(StepExecution step, IStepObserver observer, CancellationToken cancellationToken)
    {
        try
        {
            await observer.OnStartingAsync();
        }
        catch (Journal.StepJournalException error)
        {
            return StepExecutionResult.CreateNotRun(StepReason.SandboxError, $"journal: {error.Message}");
        }

        return new() { Outcome = StepOutcome.Succeeded, ExitCode = step.Expect.ExitCode };
    }

    /// <inheritdoc/>
    public Task ReleaseSessionResourcesAsync(string workFolder) => Task.CompletedTask;
}
