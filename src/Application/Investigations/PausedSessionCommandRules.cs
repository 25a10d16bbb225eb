using Cavra.Actors.Application.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Investigations;

/// <summary>Rules for ad hoc commands that inspect a paused run: they may act only on that run's hosts.</summary>
public static class PausedSessionCommandRules
{
    /// <summary>Returns a refusal unless the run is paused.</summary>
    public static Refusal? RefuseUnlessPaused(SessionView session) =>
        session.State == SessionState.Paused ? null : Refusal.Create(ApiError.NotPaused, "You can run ad hoc commands on a run's hosts only while the run is paused.");

    /// <summary>Lists the hosts of the current step, or those of all steps if it has none.</summary>
    public static ImmutableArray<string> ListHosts(SessionView session)
    {
        var current = session.Steps.FirstOrDefault(s => s.StepNumber == session.CurrentStep);
        var steps = current is { Hosts.IsDefaultOrEmpty: false } ? [current] : session.Steps.Where(s => !s.Hosts.IsDefaultOrEmpty);
        return [.. steps.SelectMany(s => s.Hosts).Select(h => h.Host).Distinct()];
    }

    /// <summary>Refuses a command that targets other hosts. A command that names no hosts defaults to the run's hosts.</summary>
    public static EditResult<AdHocCommand> RestrictToHosts(AdHocCommand command, ImmutableArray<string> hosts)
    {
        var disallowedHost = command.GetAllCommands().SelectMany(c => c.Hosts).FirstOrDefault(host => !hosts.Contains(host));
        if (disallowedHost is not null)
        {
            var allowed = hosts.IsEmpty ? "none" : string.Join(", ", hosts);
            return EditResult<AdHocCommand>.ForInvalidField("hosts", $"{disallowedHost} is not one of the run's hosts; allowed hosts: {allowed}");
        }

        AdHocCommand ApplyDefaultHosts(AdHocCommand item) => item.Hosts.IsEmpty ? item with { Hosts = hosts } : item;
        return new(ApplyDefaultHosts(command) with { Then = [.. command.Then.Select(ApplyDefaultHosts)] });
    }
}
