using System.Collections.Concurrent;
using Cavra.Actors.Domain.BreakGlass;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.SampleData;

/// <summary>
/// Generates months of sample run history for users who are evaluating the product. The runs are planned with the active runbooks and
/// policy, played through the real state machines, and stored by the real writers. No command is executed and no notification is sent.
/// </summary>
public sealed class MadeUpHistory(
    IGrainFactory grains,
    ISessionIds ids,
    ISessionJournal journal,
    IApprovalStore approvals,
    IScheduleStore schedules,
    IHookStore hooks,
    IBreakGlassStore emergencies,
    TimeProvider time
)
{
    /// <summary>The ID prefix of sample break-glass requests.</summary>
    public const string Emergencies = MadeUpSurroundings.Emergency;

    /// <summary>The name of the schedule that sample runs are attributed to.</summary>
    public const string Schedule = "demo-nightly-check";

    /// <summary>The name of the webhook that receives sample alerts. No alerts are generated if it does not exist.</summary>
    public const string Hook = "demo-alerts";

    /// <summary>The tenant that owns the sample data.</summary>
    public static TenantId Tenant => MadeUpPeople.Tenant;

    /// <summary>The idempotency key of all sample runs. It identifies them as samples, including in their evidence.</summary>
    public const string Mark = Playback.Mark;

    /// <summary>The trace ID of all sample data.</summary>
    public const string Trace = Playback.Trace;

    // High enough for the store's writers to fill their batches.
    private const int AtOnce = 64;
    private const int Waiting = 3;
    private const int Paused = 2;
    private static readonly WorkerId Worker = new("local-1");

    /// <summary>Generates and stores the history. The same seed produces the same history.</summary>
    /// <returns>The number of runs stored, and a message for each scenario that could not be planned.</returns>
    public async Task<(int Runs, ImmutableArray<string> Left)> Write(int seed, int days, int runs, CancellationToken cancellationToken)
    {
        var plans = new Dictionary<MadeUpKind, PlannedStart>();
        var left = ImmutableArray.CreateBuilder<string>();
        foreach (var kind in MadeUpKind.All)
        {
            var (start, problem) = await Plan(kind);
            if (start is not null) plans.Add(kind, start);
            else left.Add($"{kind.Runbook} ({kind.Profile.WireName()}): {problem}");
        }

        var kinds = plans.Keys.SelectMany(k => Enumerable.Repeat(k, k.Weight)).ToArray();
        if (kinds.Length == 0) return (0, left.DrainToImmutable());
        var stories = new List<(MadeUpRun Run, SessionId Id, int Number)>();
        // Assign IDs in chronological order, as for real runs.
        foreach (var story in Enumerable.Range(0, runs).Select(n => Story(seed, n, days, runs, kinds, plans)).OrderBy(s => s.At))
            stories.Add((story, await ids.Next(cancellationToken), stories.Count));
        var written = new ConcurrentBag<WrittenRun>();
        await Parallel.ForEachAsync(
            stories,
            new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellationToken },
            async (item, _) =>
            {
                var playback = new Playback(item.Id, item.Run, new Dice((ulong)seed, (ulong)(item.Number + runs)));
                if (playback.Play() is not { } commit) return;
                var result = await journal.Append(commit);
                if (result.Outcome != AppendOutcome.Committed) throw new StoreUnavailableException($"Could not save a sample run: {result.Outcome}");
                foreach (var (task, audit) in playback.Approvals) await approvals.Save(task, audit, []);
                written.Add(new(item.Id, item.Run.Ticket, item.Run.Origin?.Source ?? default, item.Run.At, commit.Row.State));
            });
        await new MadeUpSurroundings(schedules, hooks, emergencies).Write([.. written], time.GetUtcNow());
        return (written.Count, left.DrainToImmutable());
    }

    private async Task<(PlannedStart? Start, string? Problem)> Plan(MadeUpKind kind)
    {
        var request = new PlanRequest
        {
            Actor = MadeUpPeople.All[0],
            TicketId = "DEMO-1",
            RunbookId = kind.Runbook,
            EnvironmentProfile = kind.Profile,
            InputsJson = kind.Inputs.ToImmutableSortedDictionary(i => i.Name, i => i.Json),
        };
        var planned = await grains.GetGrain<IRunbookCatalog>(MadeUpPeople.Tenant.Value).Plan(request);
        return planned is { Plan: { } plan, Problems.IsEmpty: true }
            ? (new(plan, PlanFacts.Of(request, null, planned), GivenInputs.Of(request.InputsJson)), null)
            : (null, planned.Problems.FirstOrDefault()?.Detail ?? "the run could not be planned");
    }

    private MadeUpRun Story(
        int seed, int number, int days, int runs, MadeUpKind[] kinds, Dictionary<MadeUpKind, PlannedStart> plans)
    {
        var random = new Dice((ulong)seed, (ulong)number);
        var left = runs - number;
        SessionState? stops = left <= Paused ? SessionState.Paused : left <= Paused + Waiting ? SessionState.WaitingForApproval : null;
        var kind = stops is { } state ? Open(state, left, plans) ?? kinds[0] : kinds[random.Next(kinds.Length)];
        var start = plans[kind];
        // A pending approval follows successful pre-checks, so the run starts early enough for them to have finished by now.
        var isPending = stops == SessionState.WaitingForApproval;
        var asker = kind.Asker == SessionSource.Agent ? MadeUpPeople.Agent : MadeUpPeople.All[random.Next(MadeUpPeople.All.Length)];
        return new()
        {
            Requester = asker,
            Ticket = string.Create(CultureInfo.InvariantCulture, $"DEMO-{1000 + number}"),
            Start = start with { Facts = start.Facts with { Requester = kind.Asker, Groups = asker.Roles } },
            At = stops is not null ? time.GetUtcNow().AddMinutes(-random.Next(isPending ? 4 : 1, 5)) : When(random, days),
            Origin = Origin(kind.Asker, random),
            FailsAt = stops == SessionState.Paused || (!isPending && random.Next(8) == 0) ? random.Next(start.Plan.Steps.Length) + 1 : null,
            IsRejected = !isPending && random.Next(20) == 0,
            StopsAt = stops,
            Worker = Worker,
        };
    }

    /// <summary>
    /// Selects the scenario for an unfinished run: a staging run that pauses on failure, or a prod change that needs approval.
    /// </summary>
    private static MadeUpKind? Open(SessionState state, int number, Dictionary<MadeUpKind, PlannedStart> plans)
    {
        var fitting = plans.Where(p => state == SessionState.Paused
            ? p.Key.Profile == EnvironmentProfile.StagingStandard
            : p.Key.Asker == SessionSource.Person && p.Value.Plan.Environment == TargetEnvironment.Prod).Select(p => p.Key).ToList();
        return fitting.Count == 0 ? null : fitting[number % fitting.Count];
    }

    /// <summary>Picks a start time before today, mostly during working hours on weekdays. Today is reserved for real runs.</summary>
    private DateTimeOffset When(Dice random, int days)
    {
        while (true)
        {
            var at = new DateTimeOffset(time.GetUtcNow().UtcDateTime.Date, TimeSpan.Zero).AddSeconds(-random.NextDouble() * days * 86400);
            var isQuiet = at.DayOfWeek is DayOfWeek.Saturday or DayOfWeek.Sunday || at.Hour is < 7 or > 18;
            if (!isQuiet || random.Next(6) == 0) return new(at.UtcTicks - (at.UtcTicks % TimeSpan.TicksPerMillisecond), TimeSpan.Zero);
        }
    }

    private static SessionOrigin? Origin(SessionSource source, Dice random) => source switch
    {
        SessionSource.Agent => new(source, "demo-triage", random.Next(2) == 0 ? "Shop error rate is above 2%" : "Disk usage is growing quickly"),
        SessionSource.Schedule => new(source, Schedule, "Nightly certificate and worker check"),
        SessionSource.Hook => new(source, Hook, "Disk usage on shop-web-3 is 93%"),
        _ => null,
    };
}
