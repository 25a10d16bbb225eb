using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions;

/// <summary>
/// Caches compiled plans so that sessions of the same runbook share one plan, even at thousands of starts per second. The cache is cleared
/// when it reaches 1,024 entries or 30,000 steps, which costs recompilation but needs no eviction bookkeeping.
/// </summary>
internal sealed class PlanCache
{
    private const int MaxEntries = 1024;
    private const int MaxSteps = 3 * SessionPlan.MaxSteps;
    private readonly Dictionary<string, Task<CompiledPlan>> _plans = new(StringComparer.Ordinal);
    private readonly Dictionary<PlanReplyCacheKey, PlanReply> _replies = [];

    /// <summary>Returns the cached reply for a request evaluated under the same policy and directory version, or null on a miss.</summary>
    internal PlanReply? FindReply(in PlanReplyCacheKey key) => _replies.TryGetValue(key, out var reply) ? reply : null;

    /// <summary>Caches the reply to a request that has no inputs.</summary>
    internal void AddReply(in PlanReplyCacheKey key, PlanReply reply)
    {
        if (_replies.Count >= MaxEntries) _replies.Clear();
        _replies[key] = reply;
    }

    /// <summary>Returns the cached plan, or compiles it. Concurrent identical requests share one compilation.</summary>
    internal Task<CompiledPlan> GetOrCompileAsync(CompileRequest request, Func<CompileRequest, Task<CompiledPlan>> compile)
    {
        var cacheKey = request.ComputeCacheKey();
        if (_plans.TryGetValue(cacheKey, out var cached) && cached is { IsFaulted: false, IsCanceled: false })
            return cached;
        if (_plans.Count >= MaxEntries || _plans.Values.Sum(CountSteps) >= MaxSteps)
        {
            _plans.Clear();
            _replies.Clear();
        }

        return _plans[cacheKey] = compile(request);
    }

#pragma warning disable VSTHRD002 // The task has completed.
    private static int CountSteps(Task<CompiledPlan> entry) => entry.IsCompletedSuccessfully ? entry.Result.Plan?.Steps.Length ?? 0 : 0;
#pragma warning restore VSTHRD002
}

/// <summary>Everything that determines the reply to a plan request without inputs.</summary>
internal readonly record struct PlanReplyCacheKey(
    string RunbookDigest,
    int Version,
    EnvironmentProfile Profile,
    ValidationMode? Mode,
    bool ApproveOnce,
    string PolicyRevision,
    string Requester,
    long DirectoryVersion,
    bool IsSigned,
    bool IsScheduled,
    bool IsUnattended = false,
    bool OmitsDefaultProtection = false
);
