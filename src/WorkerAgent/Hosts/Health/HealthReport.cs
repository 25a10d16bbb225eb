using Cavra.Actors.Hosts.Health;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Hosts.Health;

/// <summary>A host's verdicts on the services and containers that a step has started. "Before" means at any earlier point of the run.</summary>
internal sealed class HealthReport(HostReport report, CommandFailure failure)
{
    private const int MaxListedProblems = 10;

    // It runs, and did or did not run before.
    private const string Running = "running";
    private const string Started = "started";

    // It runs with writable data, and had another image before or did not exist.
    private const string Upgraded = "upgraded";
    private const string Created = "created";

    // It runs, but its health check has failed for the whole grace period.
    private const string Unhealthy = "unhealthy";

    // It was still starting when the wait ended.
    private const string Late = "late";

    // It has exited or keeps restarting, and did or did not run before.
    private const string Down = "down";
    private const string Failed = "failed";

    // A container that was only created, and a service that is not running. They count only if the command has noticed them.
    private const string Unstarted = "unstarted";
    private const string Inactive = "inactive";

    private readonly ILookup<string, string> _verdicts =
        report.GetLines("health").ToLookup(fields => fields[0], fields => fields[1], StringComparer.Ordinal);

    /// <summary>Whether a service is down in a way that waiting cannot cure.</summary>
    internal bool IsDown => Has(Down) || HasInactiveService || (HasUnstartedContainer && !Has(Unhealthy) && !Has(Failed));

    internal bool IsUnhealthy => Has(Unhealthy);

    internal bool IsAnyRunning => Has(Running) || Has(Started);

    private bool HasInactiveService => failure.HasFailedRequest && Has(Inactive);

    private bool HasUnstartedContainer => failure.HasFailedDeployment && Has(Unstarted);

    /// <summary>Returns why a rollback could do harm, or null.</summary>
    internal KeepReason? FindRisk()
    {
        if (Has(Upgraded))
            return KeepReason.NewImage;
        if (IsDown)
            return null;
        if (Has(Created))
            return KeepReason.NewImage;
        return Has(Started) ? KeepReason.Started : null;
    }

    internal string? DescribeProblems()
    {
        List<string> problems = [.. _verdicts[Down], .. _verdicts[Unhealthy], .. _verdicts[Failed]];
        if (HasInactiveService)
            problems.AddRange(_verdicts[Inactive]);
        if (HasUnstartedContainer)
            problems.AddRange(_verdicts[Unstarted]);
        return problems.Count == 0 ? null : string.Join("; ", problems.Take(MaxListedProblems));
    }

    internal string? DescribeStarting() => Has(Late) ? string.Join("; ", _verdicts[Late].Take(MaxListedProblems)) : null;

    private bool Has(string verdict) => _verdicts.Contains(verdict);
}
