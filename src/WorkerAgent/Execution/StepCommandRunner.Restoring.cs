using Cavra.Actors.Kubernetes;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Journal;
using Cavra.Actors.WorkerAgent.Kubernetes;
using Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

namespace Cavra.Actors.WorkerAgent.Execution;

// Runs a step's `rollback: auto`. The worker calls the cluster itself, so there is no process and no sandbox.
internal sealed partial class StepCommandRunner
{
    /// <summary>Restores the Kubernetes objects that the step changed, on this or any other worker.</summary>
    internal async Task<StepExecutionResult> RestoreObjectsAsync(
        StepExecution step, IStepObserver observer, StepOutputPump pump, CancellationToken cancellationToken)
    {
        try
        {
            using var session = await OpenKubernetesSessionAsync(step, pump, cancellationToken);
            await observer.OnStartingAsync();
            return await RestoreObjectsAsync(step, session, observer, pump, cancellationToken);
        }
        catch (KubernetesStartException error)
        {
            return StepExecutionResult.CreateNotRun(error.Reason, step.Redactor.MaskText(error.Message));
        }
        catch (StepJournalException error)
        {
            return StepExecutionResult.CreateNotRun(StepReason.SandboxError, $"journal: {error.Message}");
        }
    }

    private async Task<StepExecutionResult> RestoreObjectsAsync(
        StepExecution step, KubernetesSession session, IStepObserver observer, StepOutputPump pump, CancellationToken cancellationToken)
    {
        using var output = new RedactingOutputDecoder("stdout", SandboxStepExecutor.ResultTailCharacters, step.Redactor.OpenStream(), null);
        using var deadline = new CancellationTokenSource(step.Timeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var restorer = new StepRestorer(step.SavedObjects!, new ObjectRestorer(session.Client, time),
            text => pump.WriteBytesAsync(output, Encoding.UTF8.GetBytes(text)), observer.WaitForLeaseAsync);
        var started = time.GetTimestamp();
        pump.RegisterStream(output);
        StepExecutionResult result;
        try
        {
            result = await restorer.RestoreAllAsync(step.AcceptedConflictId, linkedCts.Token) is { } problem
                ? new() { Outcome = StepOutcome.Failed, Reason = StepReason.ExitCode, ExitCode = 1, Detail = step.Redactor.MaskText(problem) }
                : new() { Outcome = StepOutcome.Succeeded, ExitCode = 0 };
            if (restorer.ConflictId is { } conflict)
                result = result with { Outputs = [new(SavedObject.ConflictOutputName, conflict)] };
        }
        catch (OperationCanceledException) when (linkedCts.IsCancellationRequested)
        {
            var (reason, cause) = cancellationToken.IsCancellationRequested ? (StepReason.Cancelled, "was stopped") : (StepReason.Timeout, "timed out");
            result = new() { Outcome = StepOutcome.Failed, Reason = reason, Detail = $"the rollback {cause}. Retry it to restore the remaining objects" };
        }

        await pump.CompleteStreamAsync(output);
        return session.AddToResult(result, step.Redactor) with
        {
            ExecutionMs = (long)time.GetElapsedTime(started).TotalMilliseconds,
            StdoutTail = output.GetTail(SandboxStepExecutor.ResultTailCharacters),
        };
    }
}
