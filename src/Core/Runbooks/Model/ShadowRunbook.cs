using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// A runbook that does everything but its work: the same workers, sandboxes, folders and network, but each step starts <c>/bin/true</c>. It gets no
/// credentials, takes no locks and needs no way back.
/// </summary>
public static class ShadowRunbook
{
    private static readonly StepCommand Nothing = new() { Argv = ["/bin/true"] };

    /// <summary>The shadow of a runbook.</summary>
    public static Runbook Of(Runbook runbook) => runbook with
    {
        Title = "Shadow of " + runbook.Title,
        Prechecks = Of(runbook.Prechecks),
        Steps = Of(runbook.Steps),
        Postchecks = Of(runbook.Postchecks),
    };

    private static ImmutableArray<RunbookStep> Of(ImmutableArray<RunbookStep> steps) => [.. steps.Select(step => new RunbookStep
    {
        Name = step.Name,
        Command = Nothing,
        Timeout = step.Timeout,
        Idempotent = true,
        ConfidenceScore = 1,
        Writable = step.Writable,
        Network = step.Network,
        Cwd = step.Cwd,
    })];
}
