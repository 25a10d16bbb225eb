using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Shell;

/// <summary>Finds the changes of a submitted queue that are safe to submit again.</summary>
internal static class UnappliedChangeFinder
{
    internal static List<QueuedChange> Find(List<QueuedChange> changes, SessionView run)
    {
        if (run.State is not ("failed" or "cancelled"))
            return [];
        // Among the steps of commands, only generated previews have an ID.
        var steps = run.Steps.Where(step => step.StepId.Length == 0).ToList();
        // A single command that failed is retyped, not repeated.
        if (changes is [{ Edit: null, Upload: null }] && run.Steps.Any(step => step.Outcome == "failed"))
            return [];
        // Submitting it again would repeat any change that remains on a host. Reads and assignments can be repeated.
        if (steps[0].LineStep is not null)
            return steps.TrueForAll(step => HasNoEffect(step) || IsRead(step)) ? changes : [];
        // The server joins some SQL statements into one step.
        if (steps.Count != changes.Count)
            return steps.TrueForAll(HasNoEffect) ? changes : [];
        // Once every change has run, a read that failed after them has given its answer.
        if (steps.Where(HasNoEffect).All(step => IsRead(step) && (!step.Shell.ChangesState || step.Outcome == "failed")))
            return [];
        // The reads and assignments between those changes run again, so that each change gets the same state.
        var first = steps.FindIndex(HasNoEffect);
        return [.. changes.Where((_, index) => HasNoEffect(steps[index]) || (index > first && IsRead(steps[index])))];
    }

    private static bool IsRead(StepView step) => step.Effect.Action == "read";

    private static bool HasNoEffect(StepView step) => step switch
    {
        { State: "rolled_back" } => true,
        { Rollback.Outcome: "succeeded" } => step.Hosts.All(host => host.State != "succeeded"),
        { Outcome: "failed" } => step.IsUnchanged || step.Effect.Action == "read",
        _ => step is { Outcome: "not_run" } or { Outcome: "", StartedAt: null },
    };
}
