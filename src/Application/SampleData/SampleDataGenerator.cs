using System.Collections.Concurrent;
using Cavra.Actors.Domain.BreakGlass;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Policy.Plans.Completion;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.SampleData;

/// <summary>
/// Generates months of sample run history for users who are evaluating the product. The runs are planned with the active runbooks and
/// policy, played through the real state machines, and stored by the real writers. No command is executed and no notification is sent.
/// </summary>
public sealed class SampleDataGenerator(
    IGrainFactory grains,
    ISessionIdGenerator ids,
    ISessionJournal journal,
    IApprovalStore approvals,
    IScheduleStore schedules,
    IHookStore hooks,
    IBreakGlassStore emergencies,
    TimeProvider time
)
{
    /// <summary>The ID prefix of sample break-glass requests.</summary>
    public const string BreakGlassIdPrefix = SampleRelatedDataWriter.BreakGlassIdPrefix;

    /// <summary>The name of the schedule that sample runs are attributed to.</summary>
    public const string ScheduleName = "demo-nightly-check";

    /// <summary>The name of the webhook that receives sample alerts. No alerts are generated if it does not exist.</summary>
    public const string HookName = "demo-alerts";

    /// <summary>The tenant that owns the sample data.</summary>
    public static TenantId Tenant => SampleUsers.Tenant;

    /// <summary>The idempotency key of all sample runs. It identifies them as samples, including in their evidence.</summary>
    public const string IdempotencyKey = SampleMarks.IdempotencyKey;

    /// <summary>The trace ID of all sample data.</summary>
    public const string TraceId = SampleMarks.TraceId;

    // High enough for the store's writers to fill their batches.
    private const int MaxParallelism = 64;
    private const int AwaitingApprovalCount = 3;
    private const int PausedCount = 2;
    private static readonly WorkerId Worker = new("local-1");

    /// <summary>Generates and stores the history. The same seed produces the same history.</summary>
    /// <returns>The number of runs stored, and a message for each scenario that could not be planned.</returns>
    public async Task<(int Runs, ImmutableArray<string> Left)> GenerateHistoryAsync(
        int seed, int days, int sessionCount, CancellationToken cancellationToken)
    {
        var plans = new Dictionary<SampleScenario, PlannedStart>();
        var skipped = ImmutableArray.CreateBuilder<string>();
        foreach (var kind in SampleScenario.All)
        {
            var (start, problem) = await PlanScenarioAsync(kind);
            if (start is not null) plans.Add(kind, start);
            else skipped.Add($"{kind.Runbook} ({kind.Profile.ToWireName()}): {problem}");
        }

        var kinds = plans.Keys.SelectMany(k => Enumerable.Repeat(k, k.Weight)).ToArray();
        if (kinds.Length == 0) return (0, skipped.DrainToImmutable());
        var sessions = new List<(SampleSessionSpec Run, SessionId Id, int Number)>();
        // Assign IDs in chronological order, as for real runs.
        foreach (var spec in Enumerable.Range(0, sessionCount).Select(n => CreateSessionSpec(seed, n, days, sessionCount, kinds, plans))
            .OrderBy(s => s.StartedAt))
            sessions.Add((spec, await ids.GetNextIdAsync(cancellationToken), sessions.Count));
        var written = new ConcurrentBag<StoredSampleSession>();
        await Parallel.ForEachAsync(
            sessions,
            new ParallelOptions { MaxDegreeOfParallelism = MaxParallelism, CancellationToken = cancellationToken },
            async (item, _) =>
            {
                var playback = new SampleSessionSimulator(
                    item.Id, item.Run, new DeterministicRandom((ulong)seed, (ulong)(item.Number + sessionCount)));
                var commit = playback.Simulate();
                if (commit is null) return;
                var result = await journal.AppendCommitAsync(commit);
                if (result.Outcome != AppendOutcome.Committed) throw new StoreUnavailableException($"Could not save a sample run: {result.Outcome}");
                foreach (var (task, audit) in playback.Approvals) await approvals.SaveApprovalAsync(task, audit, []);
                written.Add(new(item.Id, item.Run.Ticket, item.Run.Origin?.Source ?? default, item.Run.StartedAt, commit.Row.State));
            });
        await new SampleRelatedDataWriter(schedules, hooks, emergencies).WriteRelatedDataAsync([.. written], time.GetUtcNow());
        return (written.Count, skipped.DrainToImmutable());
    }

    private async Task<(PlannedStart? Start, string? Problem)> PlanScenarioAsync(SampleScenario scenario)
    {
        var request = new PlanRequest
        {
            Actor = SampleUsers.All[0],
            TicketId = "DEMO-1",
            RunbookId = scenario.Runbook,
            EnvironmentProfile = scenario.Profile,
            InputsJson = scenario.Inputs.ToImmutableSortedDictionary(i => i.Name, i => i.Json),
        };
        var planned = await grains.GetGrain<IRunbookCatalog>(SampleUsers.Tenant.Value).PlanSessionAsync(request);
        return planned is { Plan: { } plan, Problems.IsEmpty: true }
            ? (new(plan, SessionFactsBuilder.Build(request, null, planned), GivenInputs.CreateIfStorable(request.InputsJson)), null)
            : (null, planned.Problems.FirstOrDefault()?.Detail ?? "the run could not be planned");
    }

    private SampleSessionSpec CreateSessionSpec(
        int seed, int number, int days, int sessionCount, SampleScenario[] scenarios, Dictionary<SampleScenario, PlannedStart> plans)
    {
        var random = new DeterministicRandom((ulong)seed, (ulong)number);
        var remaining = sessionCount - number;
        SessionState? finalState = remaining <= PausedCount
            ? SessionState.Paused
            : remaining <= PausedCount + AwaitingApprovalCount ? SessionState.WaitingForApproval : null;
        var scenario = finalState is { } state
            ? PickUnfinishedScenario(state, remaining, plans) ?? scenarios[0]
            : scenarios[random.Next(scenarios.Length)];
        var start = plans[scenario];
        // A pending approval follows successful pre-checks, so the run starts early enough for them to have finished by now.
        var isPending = finalState == SessionState.WaitingForApproval;
        var requester = scenario.Trigger == SessionSource.Agent ? SampleUsers.AiAgent : SampleUsers.All[random.Next(SampleUsers.All.Length)];
        RequesterLimits? limits = scenario.Trigger == SessionSource.Agent ? new([], []) : null;
        return new()
        {
            Requester = requester,
            Ticket = string.Create(CultureInfo.InvariantCulture, $"DEMO-{1000 + number}"),
            Start = start with { Facts = start.Facts with { Requester = scenario.Trigger, Groups = requester.Roles, Limits = limits } },
            StartedAt = finalState is not null ? time.GetUtcNow().AddMinutes(-random.Next(isPending ? 4 : 1, 5)) : PickStartTime(random, days),
            Origin = CreateOrigin(scenario.Trigger, random),
            FailingStep = finalState == SessionState.Paused || (!isPending && random.Next(8) == 0) ? random.Next(start.Plan.Steps.Length) + 1 : null,
            IsRejected = !isPending && random.Next(20) == 0,
            StopState = finalState,
            Worker = Worker,
        };
    }

    /// <summary>
    /// Selects the scenario for an unfinished run: a staging run that pauses on failure, or a prod change that needs approval.
    /// </summary>
    private static SampleScenario? PickUnfinishedScenario(SessionState state, int number, Dictionary<SampleScenario, PlannedStart> plans)
    {
        var candidates = plans.Where(p => state == SessionState.Paused
            ? p.Key.Profile == EnvironmentProfile.StagingStandard
            : p.Key.Trigger == SessionSource.Person && p.Value.Plan.Environment == TargetEnvironment.Prod).Select(p => p.Key).ToList();
        return candidates.Count == 0 ? null : candidates[number % candidates.Count];
    }

    /// <summary>Picks a start time before today, mostly during working hours on weekdays. Today is reserved for real runs.</summary>
    private DateTimeOffset PickStartTime(DeterministicRandom random, int days)
    {
        while (true)
        {
            var candidate = new DateTimeOffset(time.GetUtcNow().UtcDateTime.Date, TimeSpan.Zero).AddSeconds(-random.NextDouble() * days * 86400);
            var isQuiet = candidate.DayOfWeek is DayOfWeek.Saturday or DayOfWeek.Sunday || candidate.Hour is < 7 or > 18;
            if (!isQuiet || random.Next(6) == 0) return new(candidate.UtcTicks - (candidate.UtcTicks % TimeSpan.TicksPerMillisecond), TimeSpan.Zero);
        }
    }

    private static SessionOrigin? CreateOrigin(SessionSource source, DeterministicRandom random) => source switch
    {
        SessionSource.Agent => new(source, "demo-triage", random.Next(2) == 0 ? "Shop error rate is above 2%" : "Disk usage is growing quickly"),
        SessionSource.Schedule => new(source, ScheduleName, "Nightly certificate and worker check"),
        SessionSource.Hook => new(source, HookName, "Disk usage on shop-web-3 is 93%"),
        _ => null,
    };
}
