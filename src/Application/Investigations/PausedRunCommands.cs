using Cavra.Actors.Application.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Investigations;

/// <summary>Rules for ad hoc commands that inspect a paused run: they may act only on that run's hosts.</summary>
public static class PausedRunCommands
{
    /// <summary>Returns a refusal unless the run is paused.</summary>
    public static Refusal? CheckPaused(SessionView run) =>
        run.State == SessionState.Paused ? null : Refusal.Of(ApiError.NotPaused, "You can run commands only in a paused run.");

    /// <summary>Lists the hosts of the current step, or those of all steps if it has none.</summary>
    public static ImmutableArray<string> ListHosts(SessionView run)
    {
        var current = run.Steps.FirstOrDefault(s => s.StepNumber == run.CurrentStep);
        var steps = current is { Hosts.IsDefaultOrEmpty: false } ? [current] : run.Steps.Where(s => !s.Hosts.IsDefaultOrEmpty);
        return [.. steps.SelectMany(s => s.Hosts).Select(h => h.Host).Distinct()];
    }

    /// <summary>Refuses a command that targets other hosts. A command that names no hosts defaults to the run's hosts.</summary>
    public static Edit<AdHocCommand> RestrictToHosts(AdHocCommand command, ImmutableArray<string> hosts)
    {
        var other = command.All().SelectMany(c => c.Hosts).FirstOrDefault(host => !hosts.Contains(host));
        if (other is not null)
        {
            var allowed = hosts.IsEmpty ? "none" : string.Join(", ", hosts);
            return Edit<AdHocCommand>.Invalid("hosts", $"{other} is not one of the run's hosts; allowed hosts: {allowed}");
        }

        AdHocCommand ApplyDefault(AdHocCommand each) => each.Hosts.IsEmpty ? each with { Hosts = hosts } : each;
        return new(ApplyDefault(command) with { Then = [.. command.Then.Select(ApplyDefault)] });
    }
}
