using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Guards;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Keeps a <em>release</em> out of the rollbacks that nobody has requested. A release is a change on hosts that only a requested undo reverses,
/// such as a pull, and the step that starts services with it. Rolling back that step would only start the same files again.
/// </summary>
internal static class ReleaseRules
{
    /// <summary>Lists the releases of a plan in the order of their starts.</summary>
    public static List<Release> List(Session session)
    {
        var releases = new List<Release>();
        var sources = new List<PlannedStep>();
        foreach (var step in session.Plan.Steps.Where(step => step is { Rollback: not null, Omitted: null }))
        {
            if (IsUndoneOnlyOnRequest(session, step))
                sources.Add(step);
            else if (sources.Count > 0 && ActivationRules.RestoresContent(step))
                sources.RemoveAll(source => ShareHosts(source, step) && !IsUnstartedCheckout(source, releases));

            if (sources.FindLast(source => ShareHosts(source, step)) is { } latest && StartsServices(step) && !MustRollBack(session.Plan, step))
                releases.Add(new(latest, step));
        }

        return releases;
    }

    /// <summary>Lists the releases that a run has reached when one of its steps fails.</summary>
    public static List<Release> ListReached(Session session, int failedStep) =>
        List(session).FindAll(release => release.Start.Number <= failedStep && session.Steps[release.Source.Number - 1].MayHaveActed);

    /// <summary>Removes the steps that stay with the releases.</summary>
    public static ImmutableArray<int> RemoveKept(SessionPlan plan, ImmutableArray<int> steps, List<Release> releases) =>
        steps.RemoveAll(number => releases.Exists(release => Keeps(plan, release, plan.Steps[number - 1])));

    /// <summary>Returns whether the step stays with the release. The earlier changes do, because the release may depend on them.</summary>
    public static bool Keeps(SessionPlan plan, Release release, PlannedStep step)
    {
        if (step.QueueHost != release.Start.QueueHost || step.Number > release.Start.Number)
            return false;
        return step.Number < release.Source.Number ? !IsGuarded(plan, step) : !MustRollBack(plan, step);
    }

    /// <summary>Returns a clause to append to the run's outcome, or an empty string.</summary>
    public static string FormatKept(Session session, List<Release> releases)
    {
        if (releases.Count == 0)
            return "";
        var hosts = releases.SelectMany(release => release.Source.HostNames.Where(host => HasReached(session, release, host)));
        var kept = $"; the release stays on {PauseMessages.FormatNameList([.. hosts.Distinct(StringComparer.Ordinal)])}, because it may have migrated data";
        var canBeUndone = releases.Exists(release => !RefusedUndoRules.LacksUndo(session, release.Source));
        return canBeUndone ? $"{kept}, until you undo the run" : kept;
    }

    private static bool HasReached(Session session, Release release, string host) =>
        StepHostFold.ListChangedHosts(release.Source, session.Steps[release.Source.Number - 1]).Contains(host);

    private static bool IsUndoneOnlyOnRequest(Session session, PlannedStep step) =>
        step.HostChange is { IsUndoOptional: true } && (step.Rollback!.IsOnlyOffered || RefusedUndoRules.IsOffered(session, step));

    /// <summary>The edits between a checkout and its first start belong to the release. After a download, the start may be for the edits.</summary>
    private static bool IsUnstartedCheckout(PlannedStep source, List<Release> releases) =>
        source.HostChange!.Items.Any(item => item.Action == ExpandedChangeItems.CheckoutAction)
        && !releases.Exists(release => release.Start.Number >= source.Number && ShareHosts(source, release.Start));

    private static bool ShareHosts(PlannedStep step, PlannedStep other) => HostChangeRules.FindStepsOnSameHosts(step, [other]).Any();

    private static bool StartsServices(PlannedStep step) =>
        ServiceIntent.ListStarted(step.HostChange?.Items ?? []).Count > 0 || ActivationRules.IsOwnRollback(step);

    /// <summary>Returns whether the step has a guard, or a rollback that its requester has written.</summary>
    private static bool MustRollBack(SessionPlan plan, PlannedStep step) => IsGuarded(plan, step)
        || (step is { Rollback.Automatic: false, Action: not StepAction.Edit } && !ActivationRules.IsOwnRollback(step));

    private static bool IsGuarded(SessionPlan plan, PlannedStep step) => step.Guard is not null || GuardUnits.Contain(plan.Steps, step.Number);
}

/// <param name="Source">The change that only a requested undo reverses.</param>
/// <param name="Start">The step that starts, restarts or reloads services after it. That can be the same step.</param>
internal sealed record Release(PlannedStep Source, PlannedStep Start);
