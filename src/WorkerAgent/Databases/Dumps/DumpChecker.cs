using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Databases.Dumps;

/// <summary>Tries dumps without their rows, so that a dump that cannot succeed costs no approval.</summary>
internal sealed class DumpChecker(DatabaseStepContext context, StepCommandRunner commands, TimeProvider time)
{
    /// <summary>Returns null unless a later dump of the run would fail. One after a change is not tried, because it may depend on that.</summary>
    internal async Task<StepExecutionResult?> FindFailureAsync(CancellationToken cancellationToken)
    {
        var dumps = context.Invocation.Step.LaterSteps.TakeWhile(step => !step.IsChange)
            .Where(step => step.Database is { IsDump: true } database && database.Name == context.Database.Name);
        foreach (var dump in dumps)
        {
            if (await CreateRunner(dump).FindProblemAsync(commands, time, cancellationToken) is not { } problem)
                continue;

            // For a command with an exit code, `cavra do` and the drop-ins print only its output.
            var detail = $"nobody was asked, because the dump would fail: {problem.Message}";
            await context.Invocation.WriteOutputAsync(detail + "\n", "stderr");
            return new() { Outcome = StepOutcome.Failed, Reason = StepReason.ExitCode, ExitCode = problem.ExitCode, Detail = detail };
        }

        return null;
    }

    /// <summary>Tries a dump that has no check step. As for SQL, a problem is only a warning.</summary>
    internal async Task<StepExecutionResult> InspectAsync(CancellationToken cancellationToken)
    {
        var runner = CreateRunner(context.Invocation.Step.PreviewedStep!);
        var text = await runner.FindProblemAsync(commands, time, cancellationToken) is { } problem
            ? $"Warning: the dump would fail now: {problem.Message}\n"
            : "The dump was tried without its rows. No problems were found.\n" + await runner.FindWarningAsync(cancellationToken);
        return await context.CompleteAsync(text) with { HasPreviewGap = true, Outputs = default };
    }

    private DumpRunner CreateRunner(PlannedStep dump) => new(context, dump.Command, isDownload: dump.Copy is not null);
}
