using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Simulation;

/// <summary>A session's rows in the simulated store, and the state folded from its events.</summary>
internal sealed class StoredSession(SessionCommit first)
{
    private readonly TenantId _tenant = first.Tenant;

    public SessionId Id { get; } = first.Session;

    public SessionPlan Plan { get; } = first.Plan!;

    public SessionStaticRow Static { get; } = first.Row.Static!;

    public SessionRow Row { get; private set; } = first.Row;

    public List<StoredEvent> Events { get; } = [];

    public List<SessionEvent> Happened { get; } = [];

    public Session? State { get; private set; }

    public long LastSeq => Events.Count;

    /// <summary>All targets of the plan once a command with targets has been dispatched, and none before.</summary>
    public IReadOnlyCollection<string> Held =>
        Happened.Any(e => e is PolicyDecided { AssignmentId: not null, Targets: not null }) ? SessionTargetRules.GetPlanTargets(Plan) : [];

    /// <summary>Returns the targets that the session may have acted on, according to its workers' results.</summary>
    public IReadOnlyCollection<string> ActedOn() =>
        [.. Happened.OfType<RunEnded>().Where(e => e.Outcome != StepOutcome.NotRun && !Plan.Steps[e.Step!.Value - 1].Targets.IsDefaultOrEmpty)
            .SelectMany(e => Plan.Steps[e.Step!.Value - 1].Targets).Distinct()];

    public SessionHistory History() => new(_tenant, Plan, Static, [.. Events]);

    public void Take(SessionCommit commit)
    {
        Row = commit.Row;
        foreach (var stored in commit.Events)
        {
            var happened = SessionEventSerializer.Deserialize(stored);
            Events.Add(stored);
            Happened.Add(happened);
            State = State is null
                ? SessionFold.CreateInitialState(Id, _tenant, Plan, (SessionCreated)happened)
                : SessionFold.ApplyEvent(State, happened);
        }
    }
}
