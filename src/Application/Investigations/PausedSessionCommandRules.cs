using Cavra.Actors.Application.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Investigations;

/// <summary>Rules for ad hoc commands that inspect a paused run: they may act only on that run's hosts and Kubernetes clusters.</summary>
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

    /// <summary>Lists the targets of the run's steps apart from hosts, starting with that of the current step.</summary>
    public static ImmutableArray<TargetReference> ListNamedTargets(SessionView session) =>
    [
        .. session.Steps.Where(s => !s.Fields.IsDefault).OrderBy(s => s.StepNumber != session.CurrentStep)
            .SelectMany(s => s.Fields).Select(TargetReference.FromDisplayedField).OfType<TargetReference>().Distinct(),
    ];

    /// <summary>
    /// Refuses a command that has other targets than the run, apart from databases. A command without any defaults to the run's
    /// hosts or, if there are none, to its first cluster.
    /// </summary>
    public static EditResult<AdHocCommand> RestrictToTargets(
        AdHocCommand command, ImmutableArray<string> hosts, ImmutableArray<TargetReference> targets)
    {
        var named = command.GetAllCommands().Select(c => TargetReference.Parse(c.Target)).OfType<TargetReference>();
        if (named.Except(targets).FirstOrDefault() is { } other)
            return EditResult<AdHocCommand>.ForInvalidField(TargetReference.Field, $"{other} is not one of the run's targets");

        ImmutableArray<string> clusters = [.. targets.Where(target => target.Kind == TargetKindNames.Cluster).Select(target => target.Name)];
        if (command.GetAllCommands().Select(c => c.Cluster).OfType<string>().FirstOrDefault(name => !clusters.Contains(name)) is { } cluster)
        {
            return EditResult<AdHocCommand>.ForInvalidField(
                "cluster", $"{cluster} is not one of the run's clusters; allowed clusters: {(clusters.IsEmpty ? "none" : string.Join(", ", clusters))}");
        }

        var disallowedHost = command.GetAllCommands().SelectMany(c => c.Hosts).FirstOrDefault(host => !hosts.Contains(host));
        if (disallowedHost is not null)
        {
            var allowed = hosts.IsEmpty ? "none" : string.Join(", ", hosts);
            return EditResult<AdHocCommand>.ForInvalidField("hosts", $"{disallowedHost} is not one of the run's hosts; allowed hosts: {allowed}");
        }

        AdHocCommand ApplyDefaultHosts(AdHocCommand item) => item.HasTargets ? item : item with { Hosts = hosts };
        var onHosts = ApplyDefaultHosts(command) with { Then = [.. command.Then.Select(ApplyDefaultHosts)] };
        return new(onHosts.WithDefaultCluster(clusters.FirstOrDefault()));
    }
}
