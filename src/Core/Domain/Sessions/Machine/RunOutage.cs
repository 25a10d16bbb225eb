using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>The services that a run has stopped and not started again.</summary>
internal sealed class RunOutage
{
    private const string RuleId = "run.services-down";

    private readonly Session _session;
    private readonly List<(string Service, string Host, PlannedStep Step)> _stopped = [];

    private RunOutage(Session session)
    {
        _session = session;
        foreach (var step in ListChanges())
            AddStep(step);
    }

    public string Description =>
        "Down now: " + PauseMessages.FormatNameList([.. _stopped.Select(Describe).Distinct(StringComparer.Ordinal)]);

    /// <summary>Returns null if nothing is down, or if each step has its own approval.</summary>
    public static RunOutage? Find(Session session) =>
        !RecheckRules.AsksPerStep(session.Plan) && new RunOutage(session) is { _stopped.Count: > 0 } outage ? outage : null;

    public static ImmutableArray<RuleHit> AddToApprovalRules(Session session, ImmutableArray<RuleHit> rules) =>
        Find(session) is { } outage ? [new(RuleId, outage.Description + "."), .. rules.Where(rule => rule.Id != RuleId)] : rules;

    public static string AddToDetail(Session session, string detail) => Find(session) is { } outage ? $"{detail}. {outage.Description}" : detail;

    /// <summary>Returns the steps whose rollback ends the outage, or none if the run has changed anything else since or on these hosts.</summary>
    public ImmutableArray<int> SelectRestarts()
    {
        var hosts = _stopped.Select(entry => entry.Host).ToHashSet(StringComparer.Ordinal);
        var related = ListChanges().Where(
            step => step.Number > _stopped[0].Step.Number || hosts.Overlaps(step.HostNames));
        ImmutableArray<int> stops = [.. _stopped.Select(entry => entry.Step.Number).Distinct().OrderDescending()];
        var isOnlyChange = related.All(step => !step.Hosts.IsDefaultOrEmpty && ServiceStopAnalyzer.OnlyStopsOrPulls(step));
        return isOnlyChange && IsEndedBy(stops) ? stops : [];
    }

    public bool IsEndedBy(ImmutableArray<int> rollback) => RollbackBarrier.Find(_session, rollback) is null
        && _stopped.TrueForAll(entry => rollback.Contains(entry.Step.Number) && RollbackStepSelector.CanRollBack(_session, entry.Step.Number));

    private string Describe((string Service, string Host, PlannedStep Step) entry)
    {
        var name = entry.Service.Split(" in ", 2) is [_, var directory] ? $"containers of the Compose project in {directory}" : entry.Service;
        var labels = _session.Labels;
        var step = labels.IsNumbered ? labels.Mention(entry.Step.Number) : labels.MentionByPosition([entry.Step.Number]);
        return $"{name} on {entry.Host} (stopped by {step})";
    }

    private IEnumerable<PlannedStep> ListChanges() => _session.Plan.Steps.Where(
        step => step is { IsChange: true, EnforceReadOnly: false } && _session.Steps[step.Number - 1].MayHaveActed);

    private void AddStep(PlannedStep step)
    {
        var services = ServiceStopAnalyzer.ListServices(step).ToList();
        var started = ServiceIntent.ListStarted(services);
        var stopped = ServiceIntent.ListStopped(services).Order(StringComparer.Ordinal).ToList();
        foreach (var host in StepHostFold.ListChangedHosts(step, _session.Steps[step.Number - 1]))
        {
            _stopped.RemoveAll(entry => entry.Host == host && started.Contains(entry.Service));
            _stopped.AddRange(stopped.Select(service => (service, host, step)));
        }
    }
}
