using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Builds messages that explain which work a pause lets finish, interrupts or leaves unstarted.</summary>
internal static class PauseMessages
{
    private const int MaxListedNames = 5;

    /// <summary>Lists the hosts that remain for a partially completed step, or returns null if there are none.</summary>
    public static string? DescribeRemainingHosts(Session session, int nextStep)
    {
        if (nextStep > session.Steps.Length || session.Steps[nextStep - 1].Hosts.IsEmpty) return null;
        var remaining = GetUnstartedHosts(session, session.Plan.Steps[nextStep - 1]);
        return remaining.Count == 0 ? null : $"; remaining hosts: {FormatNameList(remaining)}";
    }

    /// <summary>Describes where the step was interrupted and will run again, or returns null if it was not interrupted.</summary>
    public static string? DescribeInterruption(PlannedStep step, StepProgress progress)
    {
        if (step.Hosts.IsDefaultOrEmpty)
        {
            var message = progress.Outcome == StepOutcome.NotRun ? null : $"; the step was interrupted and will run again";
            return progress.Outcome == StepOutcome.Unknown
                ? message + ". Remote operations that it started may still be running, so check them first"
                : message;
        }

        var interrupted = progress.Hosts.Values.Where(h => h.State == StepState.Failed).ToList();
        var unknown = interrupted.Where(h => h.Outcome == StepOutcome.Unknown).Select(h => h.Host).ToList();
        return (interrupted.Count == 0
            ? null
            : $"; the step was interrupted and will run again on {FormatNameList([.. interrupted.Select(h => h.Host)])}")
            + (unknown.Count == 0 ? null : $". It may still be running on {FormatNameList(unknown)}, so check there first");
    }

    /// <summary>Returns the requested pause, rollback or cancellation and what must finish first, or null if none is pending.</summary>
    public static PendingStop? DescribePendingStop(Session session)
    {
        if (session.Run is { Stop: { Cancels: true } cancel } cancelled)
        {
            var goal = CleanupRules.ListDue(session).IsEmpty ? "To kill it at once" : "To end the run without its cleanup";
            return new(cancel.Reason, $"{FormatStepLabel(session, cancelled)} is being stopped. {goal}, cancel the run again");
        }

        if (session.Run is { Stop: { Pauses: false } stopRequest } stopping)
            return new(stopRequest.Reason, $"{FormatStepLabel(session, stopping)} is being stopped, then the rollback will start");
        if (session.PauseRequested is not { } reason)
            return null;
        if (session.Run is not { } execution)
            return new(reason, DescribeCurrentRound(session, session.Cursor) ?? "no more steps will start");
        var step = session.Plan.Steps[execution.Key.Step - 1];
        if (session.PausesAfterHost && execution.Stop is null && DescribeCurrentRound(session, step.Number) is { } round)
            return new(reason, round);
        if (step.Hosts.IsDefaultOrEmpty)
            return new(reason, execution.Stop is null
                ? $"{FormatStepLabel(session, execution)} will finish first"
                : $"{FormatStepLabel(session, execution)} is being stopped");
        var remaining = GetUnstartedHosts(session, step);
        var running = step.Hosts.Where(h => FindHostProgress(session, step, h.Name) is { State: StepState.Running }).Select(h => h.Name).ToList();
        if (execution.Stop is null && remaining.Count > 0 && !session.Placement.StopsBetweenHosts)
            return new(reason, $"{session.Placement.Worker} cannot pause a step between hosts, so the step will first finish on all "
                + $"hosts, including {FormatNameList(remaining)}");
        var runningText = running.Count == 0 ? null
            : execution.Stop is not null ? $"stopping on {FormatNameList(running)}" : FormatHostsWithVerb(running, "is finishing", "are finishing");
        return new(reason,
            string.Join("; ", new[] { runningText, remaining.Count == 0 ? null : $"{FormatNameList(remaining)} will not start" }.OfType<string>()));
    }

    private static string? DescribeCurrentRound(Session session, int step)
    {
        var round = session.Plan.FindRoundForStep(step);
        if (round is null) return null;
        var remaining = session.Plan.Rounds.Where(r => r.Group == round.Group && r.First > round.Last).SelectMany(r => r.Hosts).ToList();
        return $"{FormatHostsWithVerb([.. round.Hosts], "is", "are")} finishing all steps first"
            + (remaining.Count == 0 ? "" : $"; {FormatNameList(remaining)} will not start");
    }

    private static string FormatStepLabel(Session session, Run execution) =>
        session.Labels.MentionWithName(execution.Key.Step);

    private static List<string> GetUnstartedHosts(Session session, PlannedStep step) =>
        StepHostFold.GetUnstartedHosts(step, session.Steps[step.Number - 1].Hosts);

    private static HostProgress? FindHostProgress(Session session, PlannedStep step, string host) =>
        session.Steps[step.Number - 1].Hosts.GetValueOrDefault(host);

    private static string FormatHostsWithVerb(List<string> hosts, string singular, string plural) =>
        $"{FormatNameList(hosts)} {(hosts.Count == 1 ? singular : plural)}";

    /// <summary>Formats names as a list. A long list is shortened with "and N more".</summary>
    public static string FormatNameList(List<string> names) => names.Count > MaxListedNames
        ? $"{string.Join(", ", names.Take(MaxListedNames - 1))} and {names.Count - MaxListedNames + 1} more"
        : names.Count > 1 ? $"{string.Join(", ", names.SkipLast(1))} and {names[^1]}" : string.Concat(names);
}
