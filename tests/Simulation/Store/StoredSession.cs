using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Simulation;

/// <summary>A session's rows, and the state that its events fold to.</summary>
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

    /// <summary>Every target of its plan, once a command has gone out to one.</summary>
    public IReadOnlyCollection<string> Held =>
        Happened.Any(e => e is PolicyDecided { AssignmentId: not null, Targets: not null }) ? SessionTargetRules.GetPlanTargets(Plan) : [];

    /// <summary>Targets on which it may have acted, by what its workers told.</summary>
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
