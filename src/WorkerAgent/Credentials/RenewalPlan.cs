namespace Cavra.Actors.WorkerAgent.Credentials;

/// <summary>
/// Tracks when each lease of a step execution expires and computes the next renewal. It uses the duration from the latest response, because
/// a renewal can shorten a lease.
/// </summary>
internal sealed class RenewalPlan(TimeProvider time)
{
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(60);
    private readonly Dictionary<string, (long Asked, TimeSpan Length)> _leases = new(StringComparer.Ordinal);

    /// <summary>Records a lease's duration.</summary>
    /// <param name="asked">
    /// A timestamp taken before the request. Only the issuer knows when the lease started, but it was never earlier than this.
    /// </param>
    internal void Set(string id, long asked, int seconds) => _leases[id] = (asked, TimeSpan.FromSeconds(seconds));

    /// <summary>Returns half of the shortest remaining lease time, which leaves room to retry one failed renewal.</summary>
    internal TimeSpan Pause()
    {
        if (_leases.Count == 0) return LongestPause;
        var half = _leases.Values.Min(Left) / 2;
        return half < ShortestPause ? ShortestPause : half > LongestPause ? LongestPause : half;
    }

    /// <summary>Stops tracking the lease and returns true if it has expired.</summary>
    internal bool HasEnded(string id) => _leases.TryGetValue(id, out var lease) && Left(lease) <= TimeSpan.Zero && _leases.Remove(id);

    private TimeSpan Left((long Asked, TimeSpan Length) lease) => lease.Length - time.GetElapsedTime(lease.Asked);
}
