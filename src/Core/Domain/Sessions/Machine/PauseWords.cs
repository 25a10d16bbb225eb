using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Builds messages that explain which work a pause lets finish, interrupts or leaves unstarted.</summary>
internal static class PauseWords
{
    private const int MostNamed = 5;

    /// <summary>Lists the hosts that remain for a partially completed step, or returns null if there are none.</summary>
    public static string? Left(Session session, int next)
    {
        if (next > session.Steps.Length || session.Steps[next - 1].Hosts.IsEmpty) return null;
        var left = NotBegun(session, session.Plan.Steps[next - 1]);
        return left.Count == 0 ? null : $"; remaining hosts: {Named(left)}";
    }

    /// <summary>Describes where the step was interrupted and will run again, or returns null if it was not interrupted.</summary>
    public static string? Cut(PlannedStep step, StepProgress progress)
    {
        if (step.Hosts.IsDefaultOrEmpty)
        {
            var cutStep = progress.Outcome == StepOutcome.NotRun ? null : $"; step {step.Number} was interrupted and will run again";
            return progress.Outcome == StepOutcome.Unknown
                ? cutStep + ". Remote operations that it started may still be running, so check them first"
                : cutStep;
        }

        var cut = progress.Hosts.Values.Where(h => h.State == StepState.Failed).ToList();
        var unknown = cut.Where(h => h.Outcome == StepOutcome.Unknown).Select(h => h.Host).ToList();
        return (cut.Count == 0 ? null : $"; the step was interrupted and will run again on {Named([.. cut.Select(h => h.Host)])}")
            + (unknown.Count == 0 ? null : $". It may still be running on {Named(unknown)}, so check there first");
    }

    /// <summary>Returns the requested pause or rollback and what must finish first, or null if none is pending.</summary>
    public static PendingStop? Pending(Session session)
    {
        if (session.Run is { Stop: { Pauses: false } undo } stopped)
            return new(undo.Reason, $"{StepOf(session, stopped)} is being stopped, then the rollback will start");
        if (session.PauseRequested is not { } reason) return null;
        if (session.Run is not { } run) return new(reason, OfRound(session, session.Cursor) ?? "no more steps will start");
        var step = session.Plan.Steps[run.Key.Step - 1];
        if (session.PausesAfterHost && run.Stop is null && OfRound(session, step.Number) is { } round) return new(reason, round);
        if (step.Hosts.IsDefaultOrEmpty)
            return new(reason, run.Stop is null ? $"{StepOf(session, run)} will finish first" : $"{StepOf(session, run)} is being stopped");
        var rest = NotBegun(session, step);
        var running = step.Hosts.Where(h => HostOf(session, step, h.Name) is { State: StepState.Running }).Select(h => h.Name).ToList();
        if (run.Stop is null && rest.Count > 0 && !session.Placement.StopsBetweenHosts)
            return new(reason, $"{session.Placement.Worker} cannot pause partway through a step's hosts, so the step will first finish on all "
                + $"hosts, including {Named(rest)}");
        var ends = running.Count == 0 ? null
            : run.Stop is not null ? $"stopping on {Named(running)}" : Verb(running, "is finishing", "are finishing");
        return new(reason, string.Join("; ", new[] { ends, rest.Count == 0 ? null : $"{Named(rest)} will not start" }.OfType<string>()));
    }

    private static string? OfRound(Session session, int step)
    {
        if (session.Plan.RoundOf(step) is not { } round) return null;
        var rest = session.Plan.Rounds.Where(r => r.Group == round.Group && r.First > round.Last).SelectMany(r => r.Hosts).ToList();
        return $"{Verb([.. round.Hosts], "is", "are")} finishing all steps first" + (rest.Count == 0 ? "" : $"; {Named(rest)} will not start");
    }

    private static string StepOf(Session session, Run run) => $"step {run.Key.Step} ({session.Plan.Steps[run.Key.Step - 1].Name})";

    private static List<string> NotBegun(Session session, PlannedStep step) =>
        StepHostFold.Ahead(step, session.Steps[step.Number - 1].Hosts);

    private static HostProgress? HostOf(Session session, PlannedStep step, string host) =>
        session.Steps[step.Number - 1].Hosts.GetValueOrDefault(host);

    private static string Verb(List<string> hosts, string one, string many) => $"{Named(hosts)} {(hosts.Count == 1 ? one : many)}";

    /// <summary>Formats names as a list. A long list is shortened with "and N more".</summary>
    public static string Named(List<string> hosts) => hosts.Count > MostNamed
        ? $"{string.Join(", ", hosts.Take(MostNamed - 1))} and {hosts.Count - MostNamed + 1} more"
        : hosts.Count > 1 ? $"{string.Join(", ", hosts.SkipLast(1))} and {hosts[^1]}" : string.Concat(hosts);
}
