using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Storage.Tests.Journal;

/// <summary>Builds sample session commits for storage tests.</summary>
internal static class SampleCommitFactory
{
    internal static readonly TenantId Tenant = new("demo");
    private static readonly DateTimeOffset Start = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);
    private static long lastSession = Random.Shared.Next(1, 1000) * 1_000_000L;

    internal static SessionId NextSessionId() => new(Interlocked.Increment(ref lastSession));

    internal static SessionPlan CreateSamplePlan(int steps = 3, string digest = "plan-1") => new()
    {
        Digest = digest,
        RunbookId = "rb-sample",
        RunbookVersion = 1,
        RunbookDigest = "rb-digest",
        Title = "Sample",
        EnvironmentProfile = EnvironmentProfile.DevFlex,
        Environment = TargetEnvironment.Dev,
        ValidationMode = ValidationMode.CriticalOnly,
        SandboxProfile = "dev-flex",
        Requirements = new(),
        PolicyRevision = "p1",
        Steps = [.. Enumerable.Range(1, steps).Select(n => new PlannedStep
        {
            Number = n,
            Name = $"Step {n}",
            Phase = StepPhase.Main,
            Command = new() { Argv = ["/bin/echo", $"hello {n}"] },
            SandboxProfile = "dev-flex",
            Decision = CreateAllowDecision(),
            Digest = $"step-{n}",
            Rollback = n == 1 ? new(new() { Argv = ["/bin/true"] }, 60, ["failure"]) : null,
        })],
    };

    /// <summary>Returns a commit that creates a session, with its first events.</summary>
    internal static SessionCommit CreateFirstCommit(
        SessionId session,
        string? ticket = null,
        TenantId? tenant = null,
        IdempotencyMark? mark = null,
        int events = 2
    )
    {
        var owner = tenant ?? Tenant;
        return new()
        {
            Session = session,
            Tenant = owner,
            ExpectedSeq = 0,
            Events = CreateChainedEvents(owner, session, 0, EventChain.ComputeGenesisHash(owner, session), events, "created"),
            Plan = CreateSamplePlan(),
            Steps = [.. CreateSamplePlan().Steps.Select(s => new StepRow { StepNumber = s.Number, State = StepState.Pending, Planned = s })],
            Idempotency = mark,
            IdempotentStatus = 201,
            Row = new()
            {
                State = SessionState.Queued,
                UpdatedAt = DateTimeOffset.UtcNow,
                Static = new()
                {
                    TicketId = ticket ?? $"INC-{session}",
                    RunbookId = "rb-sample",
                    RunbookVersion = 1,
                    RunbookDigest = "rb-digest",
                    PlanDigest = "plan-1",
                    ValidationMode = ValidationMode.CriticalOnly,
                    Environment = TargetEnvironment.Dev,
                    EnvironmentProfile = EnvironmentProfile.DevFlex,
                    SandboxProfile = "dev-flex",
                    RequestedBy = "olga",
                    CreatedAt = Start,
                },
            },
        };
    }

    /// <summary>Returns the commit that follows <paramref name="previous"/>.</summary>
    internal static SessionCommit CreateNextCommit(
        SessionCommit previous, int events = 3, string note = "next", SessionState state = SessionState.Executing) =>
        new()
        {
            Session = previous.Session,
            Tenant = previous.Tenant,
            ExpectedSeq = previous.Events[^1].EventId,
            Events = CreateChainedEvents(previous.Tenant, previous.Session, previous.Events[^1].EventId, previous.Events[^1].Hash, events, note),
            Row = new()
            {
                State = state,
                UpdatedAt = DateTimeOffset.UtcNow,
                CurrentStep = 1,
                WorkerId = new("w1"),
                StartedAt = Start,
            },
        };

    internal static StoredEvent CreateOutputEvent(long eventId, int step, string chunkType, string jsonData) => new()
    {
        SessionId = default,
        EventId = eventId,
        EventType = EventTypes.StepOutput,
        StepNumber = step,
        Payload = $$"""{"stream_seq":{{eventId}},"chunk_type":"{{chunkType}}","data":"{{jsonData}}"}""",
        Actor = "worker:w1",
        CreatedAt = Start,
        Hash = default,
    };

    /// <summary>Returns the next commit with exactly these events, numbered and hash-chained.</summary>
    internal static SessionCommit CreateNextCommit(SessionCommit previous, params StoredEvent[] events)
    {
        var hash = previous.Events[^1].Hash;
        var seq = previous.Events[^1].EventId;
        var sealedEvents = events.Select(e =>
        {
            var stored = EventChain.WithChainHash(hash, e with { SessionId = previous.Session, EventId = ++seq });
            hash = stored.Hash;
            return stored;
        }).ToImmutableArray();
        return CreateNextCommit(previous, 1) with { Events = sealedEvents };
    }

    private static ImmutableArray<StoredEvent> CreateChainedEvents(
        TenantId tenant, SessionId session, long lastEventId, ImmutableArray<byte> hash, int count, string note)
    {
        var events = ImmutableArray.CreateBuilder<StoredEvent>(count);
        for (var n = 1; n <= count; n++)
        {
            var stored = EventChain.WithChainHash(hash, new()
            {
                SessionId = session,
                EventId = lastEventId + n,
                EventType = EventTypes.StepStarted,
                StepNumber = 1,
                Payload = $$"""{"note":"{{note}}","n":{{n}},"tenant":"{{tenant}}","text":"größer als ASCII, and about as long as a usual payload"}""",
                Actor = "system",
                WorkerId = "w1",
                TraceId = "4bf92f3577b34da6a3ce929d0e0e4736",
                CreatedAt = Start.AddMilliseconds(lastEventId + 1),
                Hash = default,
            });
            events.Add(stored);
            hash = stored.Hash;
        }
        return events.DrainToImmutable();
    }

    private static PolicyDecision CreateAllowDecision() => new() { Verdict = Verdict.Allow, Reason = "allowed", Revision = "p1" };
}
