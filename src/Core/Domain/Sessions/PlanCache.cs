using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions;

/// <summary>
/// Compiled plans, so that thousands of sessions a second from one runbook share one plan. At most 1,024; when full it starts anew, which costs a
/// compilation each and needs no bookkeeping.
/// </summary>
internal sealed class PlanCache
{
    private const int Limit = 1024;
    private readonly Dictionary<string, Task<CompiledPlan>> _plans = new(StringComparer.Ordinal);
    private readonly Dictionary<QuickKey, PlanReply> _quick = [];

    /// <summary>The answer to a request that was judged before, under the same policy and directory; null when it was not.</summary>
    internal PlanReply? Find(in QuickKey key) => _quick.TryGetValue(key, out var reply) ? reply : null;

    /// <summary>Keeps the answer to a request without inputs.</summary>
    internal void Add(in QuickKey key, PlanReply reply)
    {
        if (_quick.Count >= Limit) _quick.Clear();
        _quick[key] = reply;
    }

    /// <summary>Returns the cached plan, or compiles it. Equal requests that arrive meanwhile wait for the same compilation.</summary>
    internal Task<CompiledPlan> GetOrCompileAsync(CompileRequest request, Func<CompileRequest, Task<CompiledPlan>> compile)
    {
        var cacheKey = request.CacheKey();
        if (_plans.TryGetValue(cacheKey, out var known) && known is { IsFaulted: false, IsCanceled: false }) return known;
        if (_plans.Count >= Limit) _plans.Clear();
        return _plans[cacheKey] = compile(request);
    }
}

/// <summary>What an answer without inputs depends on; equal keys have equal answers.</summary>
internal readonly record struct QuickKey(
    string RunbookDigest,
    int Version,
    EnvironmentProfile Profile,
    ValidationMode? Mode,
    bool ApproveOnce,
    string PolicyRevision,
    string Requester,
    long DirectoryVersion,
    bool IsSigned
);
