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

        var result = new StepExecutionResult { Outcome = StepOutcome.Succeeded, ExitCode = step.Expect.ExitCode };
        if (step.Hosts.IsEmpty) return result;

        // Report each host as a real step does, because a rollback runs only on the hosts that were reported.
        var hosts = step.Hosts.Select(
            host => new HostProgress { Host = host.Name, State = StepState.Succeeded, Outcome = result.Outcome, ExitCode = result.ExitCode });
        await observer.OnOutputAsync(new(1, "hosts", "") { Hosts = [.. hosts] }, cancellationToken);
        return result with { LastStreamSeq = 1 };
    }

    /// <inheritdoc/>
    public Task ReleaseSessionResourcesAsync(string workFolder) => Task.CompletedTask;
}
