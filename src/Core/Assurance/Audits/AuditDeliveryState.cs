namespace Cavra.Actors.Assurance;

/// <summary>
/// The per-provider status of an audit delivery, used as the state machine of the audit delivery grain. Failures accumulate until an
/// attempt succeeds. Each failure allows at most one retry, and only after a user accepts that specific retry.
/// </summary>
public sealed record AuditDeliveryState(string DeliveryId, string AuditId, ImmutableArray<ProviderProgress> Providers)
{
    /// <summary>Whether delivery to any provider is currently failing.</summary>
    public bool IsFailing => Providers.Any(p => p.IsFailing);

    /// <summary>Returns the state updated with the results of a delivery.</summary>
    /// <param name="recordId">The ID of the delivery's evidence row.</param>
    public AuditDeliveryState ApplyDelivery(ConnectorDelivery delivery, string recordId)
    {
        var updated = Providers;
        foreach (var name in delivery.GetProviders())
        {
            var results = delivery.Deliveries.Where(d => d.Provider == name).ToArray();
            var completedAt = results.Max(r => r.CompletedAt);
            var previous = updated.FirstOrDefault(p => p.Provider == name) ?? new ProviderProgress(name);
            var next = results.All(r => r.Success)
                ? previous with
                {
                    Failures = 0,
                    FailedAt = null,
                    StatusCodes = [],
                    ReviewState = null,
                    DeliveredAt = completedAt,
                    RecordId = recordId,
                }
                : previous with
                {
                    Failures = previous.Failures + 1,
                    FailedAt = completedAt,
                    RecordId = recordId,
                    StatusCodes = [.. results.Select(r => r.StatusCode).OfType<int>()],
                    ReviewState = null,
                };
            updated = updated.RemoveAll(p => p.Provider == name).Add(next);
        }

        return this with { Providers = [.. updated.OrderBy(p => AssuranceNames.Providers.IndexOf(p.Provider))] };
    }

    /// <summary>
    /// Returns the state updated with a user's decision about the retry after the given failure count. Returns null if that retry has
    /// already started or is no longer current.
    /// </summary>
    public AuditDeliveryState? ApplyRetryReview(string provider, int failureCount, string state, Acceptance? acceptance = null) =>
        FindProviderProgress(provider) is { IsFailing: true } progress && progress.Failures == failureCount && !progress.RetryBegan
            ? WithProviderProgress(state is "accepted" or "resolved"
                ? progress with { ReviewState = state, Accepted = failureCount, AcceptedBy = acceptance }
                : progress with { ReviewState = state, Accepted = null, AcceptedBy = null })
            : null;

    /// <summary>
    /// Returns the state with the retry after the given failure count marked as started. Returns null if that retry is not allowed or has
    /// already started.
    /// </summary>
    public AuditDeliveryState? MarkRetryStarted(string provider, int failureCount, DateTimeOffset now) =>
        FindProviderProgress(provider) is { IsFailing: true, IsAccepted: true } progress && progress.Failures == failureCount && !progress.RetryBegan
            ? WithProviderProgress(progress with { RetriedAt = now, Retried = failureCount })
            : null;

    /// <summary>
    /// Returns the state with abandoned retries counted as failures. A retry is abandoned if it started long ago and recorded no result, so
    /// its sender is gone and its outcome is unknown.
    /// </summary>
    public AuditDeliveryState FailAbandonedRetries(DateTimeOffset now) =>
        Providers.Any(p => p.IsRetryAbandoned(now))
            ? this with
            {
                Providers =
                [
                    .. Providers.Select(p =>
                        p.IsRetryAbandoned(now)
                            ? p with { Failures = p.Failures + 1, FailedAt = p.RetriedAt, StatusCodes = [], ReviewState = null }
                            : p
                    ),
                ],
            }
            : this;

    /// <summary>Returns the provider's progress, or null if nothing was sent to that provider.</summary>
    public ProviderProgress? FindProviderProgress(string provider) => Providers.FirstOrDefault(p => p.Provider == provider);

    private AuditDeliveryState WithProviderProgress(ProviderProgress updated) =>
        this with
        {
            Providers = [.. Providers.Select(p => p.Provider == updated.Provider ? updated : p)],
        };
}

/// <summary>The acknowledgement that allowed a retry.</summary>
/// <param name="AcknowledgementId">The acknowledgement's ID.</param>
/// <param name="Subject">The signed-in user who accepted the retry.</param>
public sealed record Acceptance(string AcknowledgementId, string Subject);

/// <summary>The status of a delivery for one provider.</summary>
public sealed record ProviderProgress(string Provider)
{
    /// <summary>The number of failed deliveries since the last success. Each delivery can include several attempts.</summary>
    public int Failures { get; init; }

    /// <summary>When the most recent delivery failed.</summary>
    public DateTimeOffset? FailedAt { get; init; }

    /// <summary>When the provider accepted the delivery.</summary>
    public DateTimeOffset? DeliveredAt { get; init; }

    /// <summary>The ID of the evidence row for the most recent delivery.</summary>
    public string RecordId { get; init; } = "";

    /// <summary>The HTTP status codes of the most recent failure.</summary>
    public ImmutableArray<int> StatusCodes { get; init; } = [];

    /// <summary>The user's decision about the next retry; null if there is none yet.</summary>
    public string? ReviewState { get; init; }

    /// <summary>The failure count at which a retry was last accepted; null if none was accepted.</summary>
    public int? Accepted { get; init; }

    /// <summary>The acknowledgement that accepted the retry; null if there is none, and for acknowledgements from the first release.</summary>
    public Acceptance? AcceptedBy { get; init; }

    /// <summary>The failure count at which a retry last started; null if none has started.</summary>
    public int? Retried { get; init; }

    /// <summary>When the most recent retry started.</summary>
    public DateTimeOffset? RetriedAt { get; init; }

    /// <summary>Whether delivery to this provider is currently failing.</summary>
    public bool IsFailing => Failures > 0;

    /// <summary>Whether the next retry was accepted.</summary>
    public bool IsAccepted => IsFailing && Accepted == Failures;

    /// <summary>Whether the retry for the latest failure has started. It is never started again, even if its outcome is unknown.</summary>
    public bool RetryBegan => IsFailing && Retried == Failures;

    /// <summary>Returns true if a retry started so long ago that it will never record a result.</summary>
    public bool IsRetryAbandoned(DateTimeOffset now) => RetryBegan && RetriedAt + RetryAbandonTimeout <= now;

    // Much longer than the delivery timeout.
    private static readonly TimeSpan RetryAbandonTimeout = TimeSpan.FromMinutes(5);
}
