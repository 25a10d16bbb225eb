using Cavra.Actors.Application.Teams;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Trials;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Application.Policy;

/// <summary>Evaluates past runs against a candidate policy and the active one. It uses the thread pool, so grains must not call it.</summary>
public sealed class PolicyTrialRunner(
    IPastSessionReader runs, PolicyDataProvider policy, RunAuthorizer access, AccessMapProvider maps, TimeProvider time) : IDisposable
{
    private const int MaxSessions = 200_000;
    private const int PageSize = 1_000;

    // A trial works for one eighth of the time so that it barely affects active runs. On a busy machine it pauses less, so that 100,000
    // runs take at most a minute.
    private const int PauseFactor = 7;
    private static readonly TimeSpan MaxPageDuration = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan DefaultPeriod = TimeSpan.FromDays(90);

    // One trial at a time: each occupies a processor for seconds.
    private readonly SemaphoreSlim _trialLock = new(1);

    /// <inheritdoc/>
    public void Dispose() => _trialLock.Dispose();

    /// <summary>Reports the differences for runs since the given time (90 days ago by default).</summary>
    public async Task<PolicyTrialReport> RunTrialAsync(
        Actor actor, PolicyData candidate, DateTimeOffset? since, CancellationToken cancellationToken)
    {
        var start = since ?? time.GetUtcNow() - DefaultPeriod;
        await _trialLock.WaitAsync(cancellationToken);
        try
        {
            var trial = new PolicyTrialComparer(policy.GetForTenant(actor.Tenant), candidate)
            {
                ActiveAccess = await maps.GetMapAsync(actor.Tenant),
                CandidateAccess = await maps.BuildMapAsync(actor.Tenant, candidate),
            };
            return trial.BuildReport(start, isComplete: await EvaluateSessionsAsync(trial, actor, start, cancellationToken));
        }
        finally
        {
            _trialLock.Release();
        }
    }

    /// <summary>Evaluates past sessions page by page. Returns false if a limit stopped the trial early.</summary>
    private async Task<bool> EvaluateSessionsAsync(
        PolicyTrialComparer trial, Actor actor, DateTimeOffset since, CancellationToken cancellationToken)
    {
        var tenant = actor.Tenant;
        var isComplete = true;
        var last = new SessionId(0);
        for (var evaluated = 0; evaluated < MaxSessions && !trial.IsTruncated; evaluated += PageSize)
        {
            var started = time.GetTimestamp();
            var page = await runs.ListSessionsAsync(tenant, since, last, PageSize, cancellationToken);
            var visible = await access.FilterAsync(actor, page, run => run.SessionId, cancellationToken);
            isComplete &= visible.Length == page.Length;
            var plans = await runs.GetPlansByDigestAsync(
                tenant, [.. visible.Select(r => r.PlanDigest).Distinct(StringComparer.Ordinal)], cancellationToken);
            await Task.Run(
                () =>
                {
                    foreach (var run in visible)
                    {
                        cancellationToken.ThrowIfCancellationRequested();
                        trial.AddSession(run, plans[run.PlanDigest]);
                    }
                },
                cancellationToken);
            if (page.Length < PageSize) return isComplete;
            last = page[^1].SessionId;
            await Task.Delay(CalculatePause(time.GetElapsedTime(started)), time, cancellationToken);
        }

        return false;
    }

    private static TimeSpan CalculatePause(TimeSpan workDuration) =>
        TimeSpan.FromTicks(Math.Max(0, Math.Min(workDuration.Ticks * PauseFactor, (MaxPageDuration - workDuration).Ticks)));
}
