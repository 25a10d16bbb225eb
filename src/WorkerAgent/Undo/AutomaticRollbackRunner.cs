using Cavra.Actors.Kubernetes;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Journal;

namespace Cavra.Actors.WorkerAgent.Undo;

/// <summary>Runs a step's <c>rollback: auto</c> in place of a command, on this or any other worker, and reports the ID of any conflict.</summary>
internal static class AutomaticRollbackRunner
{
    internal static async Task<StepExecutionResult> RunAsync<TChange>(
        CommandInvocation invocation, IChangeRestorer<TChange> objects, TimeProvider time, CancellationToken cancellationToken)
        where TChange : ISavedChange
    {
        var step = invocation.Step;
        var pump = invocation.Pump;
        try
        {
            await invocation.RecordStart();
        }
        catch (StepJournalException error)
        {
            return StepExecutionResult.CreateNotRun(StepReason.SandboxError, $"journal: {error.Message}");
        }

        using var output = new RedactingOutputDecoder("stdout", SandboxStepExecutor.ResultTailCharacters, step.Redactor.OpenStream(), null);
        using var deadline = new CancellationTokenSource(step.Timeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var restorer = new StepRestorer<TChange>(
            step.SavedObjects!, objects, text => pump.WriteBytesAsync(output, Encoding.UTF8.GetBytes(text)), invocation.EnsureLease);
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
            var reason = cancellationToken.IsCancellationRequested ? StepReason.Cancelled : StepReason.Timeout;
            var cause = reason == StepReason.Cancelled ? "was stopped" : "timed out";
            result = new() { Outcome = StepOutcome.Failed, Reason = reason, Detail = $"the rollback {cause}. Retry it to restore the remaining objects" };
        }

        await pump.CompleteStreamAsync(output);
        return result with
        {
            ExecutionMs = (long)time.GetElapsedTime(started).TotalMilliseconds,
            StdoutTail = output.GetTail(SandboxStepExecutor.ResultTailCharacters),
        };
    }
}
