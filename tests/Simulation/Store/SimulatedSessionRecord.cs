using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Simulation;

/// <summary>A session's rows in the simulated store, and the state folded from its events.</summary>
internal sealed class SimulatedSessionRecord(SessionCommit firstCommit)
{
    private readonly TenantId _tenant = firstCommit.Tenant;
    private readonly Dictionary<ApprovalResolved, SessionPlan> _plansAtApproval = new(ReferenceEqualityComparer.Instance);

    public SessionId Id { get; } = firstCommit.Session;

    public SessionPlan Plan { get; } = firstCommit.Plan!;

    public SessionStaticRow Static { get; } = firstCommit.Row.Static!;

    public SessionRow Row { get; private set; } = firstCommit.Row;

    public List<StoredEvent> Events { get; } = [];

    public List<SessionEvent> DecodedEvents { get; } = [];

    public Session? State { get; private set; }

    /// <summary>When an append last ended in a way that makes the grain reload the session.</summary>
    public DateTimeOffset LastForcedReloadAt { get; set; }

    public string? RestoreId { get; set; }

    public long LastSeq => Events.Count;

    /// <summary>All targets of the plan once a command with targets has been dispatched, and none before.</summary>
    public IReadOnlyCollection<string> LockedTargets =>
        DecodedEvents.Any(e => e is PolicyDecided { AssignmentId: not null, Targets: not null }) ? SessionTargetRules.GetAllLocks(State!) : [];

    /// <summary>Returns the targets that the session may have acted on, according to its workers' results.</summary>
    public IReadOnlyCollection<string> GetAffectedTargets() =>
        [.. DecodedEvents.OfType<RunEnded>().Where(e => e.Outcome != StepOutcome.NotRun && !Plan.Steps[e.Step!.Value - 1].Targets.IsDefaultOrEmpty)
            .SelectMany(e => Plan.Steps[e.Step!.Value - 1].Targets).Distinct()];

    /// <summary>Returns the plan, with the values that its steps had when the approval was resolved.</summary>
    public SessionPlan GetPlanAt(ApprovalResolved approval) => _plansAtApproval[approval];

    public SessionHistory ToHistory() => new(_tenant, Plan, Static, [.. Events]) { RestoreId = RestoreId };

    public Action Capture()
    {
        var earlier = (Row, State, RestoreId);
        return SimulatedStandby.Capture(Events) + SimulatedStandby.Capture(DecodedEvents) + (() => (Row, State, RestoreId) = earlier);
    }

    public void ApplyCommit(SessionCommit commit)
    {
        Row = commit.Row;
        foreach (var stored in commit.Events)
        {
            var sessionEvent = SessionEventSerializer.Deserialize(stored);
            Events.Add(stored);
            DecodedEvents.Add(sessionEvent);
            State = State is null
                ? SessionFold.CreateInitialState(Id, _tenant, Plan, (SessionCreated)sessionEvent)
                : SessionFold.ApplyEvent(State, sessionEvent);
            if (sessionEvent is ApprovalResolved approval) _plansAtApproval[approval] = State.Plan;
        }
    }
}
