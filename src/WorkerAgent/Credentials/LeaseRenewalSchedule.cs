namespace Cavra.Actors.WorkerAgent.Credentials;

/// <summary>
/// Tracks when each lease of a step execution expires and computes the next renewal. It uses the duration from the latest response, because
/// a renewal can shorten a lease.
/// </summary>
internal sealed class LeaseRenewalSchedule(TimeProvider time)
{
    private static readonly TimeSpan MinRenewalDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan MaxRenewalDelay = TimeSpan.FromSeconds(60);
    private readonly Dictionary<string, (long Asked, TimeSpan Length)> _leases = new(StringComparer.Ordinal);

    /// <summary>Records a lease's duration.</summary>
    /// <param name="requestedAt">
    /// A timestamp taken before the request. Only the issuer knows when the lease started, but it was never earlier than this.
    /// </param>
    internal void RecordDuration(string leaseId, long requestedAt, int seconds) => _leases[leaseId] = (requestedAt, TimeSpan.FromSeconds(seconds));

    /// <summary>Returns half of the shortest remaining lease time, which leaves room to retry one failed renewal.</summary>
    internal TimeSpan GetNextRenewalDelay()
    {
        if (_leases.Count == 0) return MaxRenewalDelay;
        var half = _leases.Values.Min(GetRemainingTime) / 2;
        return half < MinRenewalDelay ? MinRenewalDelay : half > MaxRenewalDelay ? MaxRenewalDelay : half;
    }

    /// <summary>Stops tracking the lease and returns true if it has expired.</summary>
    internal bool TryRemoveExpired(string leaseId) =>
        _leases.TryGetValue(leaseId, out var lease) && GetRemainingTime(lease) <= TimeSpan.Zero && _leases.Remove(leaseId);

    private TimeSpan GetRemainingTime((long Asked, TimeSpan Length) lease) => lease.Length - time.GetElapsedTime(lease.Asked);
}
