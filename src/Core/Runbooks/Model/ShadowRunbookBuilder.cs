using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// Builds a no-op copy of a runbook that uses the same workers, sandboxes, directories and network, but runs <c>/bin/true</c> for every
/// step. The copy receives no credentials, takes no locks and needs no rollback.
/// </summary>
public static class ShadowRunbookBuilder
{
    private static readonly StepCommand NoOpCommand = new() { Argv = ["/bin/true"] };

    public static Runbook CreateNoOpCopy(Runbook runbook) => runbook with
    {
        Title = "Shadow of " + runbook.Title,
        Prechecks = CreateNoOpSteps(runbook.Prechecks),
        Steps = CreateNoOpSteps(runbook.Steps),
        Postchecks = CreateNoOpSteps(runbook.Postchecks),
    };

    private static ImmutableArray<RunbookStep> CreateNoOpSteps(ImmutableArray<RunbookStep> steps) => [.. steps.Select(step => new RunbookStep
    {
        Name = step.Name,
        Command = NoOpCommand,
        Timeout = step.Timeout,
        Idempotent = true,
        ConfidenceScore = 1,
        Writable = step.Writable,
        Network = step.Network,
        Cwd = step.Cwd,
    })];
}
