namespace Cavra.Actors.Assurance;

/// <summary>
/// Where an audit delivery stands, provider by provider: the state machine of the <c>AuditDelivery</c> grain. A failure is counted until a later
/// attempt succeeds; a retry happens at most once after each failure, and only when somebody accepted exactly that one.
/// </summary>
public sealed record AuditDeliveryState(string DeliveryId, string AuditId, ImmutableArray<ProviderProgress> Providers)
{
    /// <summary>Whether a provider has not got it.</summary>
    public bool IsFailing => Providers.Any(p => p.IsFailing);

    /// <summary>The state after attempts at some providers.</summary>
    /// <param name="recordId">The row that holds their evidence.</param>
    public AuditDeliveryState After(ConnectorDelivery delivery, string recordId)
    {
        var after = Providers;
        foreach (var name in delivery.To())
        {
            var results = delivery.Deliveries.Where(d => d.Provider == name).ToArray();
            var at = results.Max(r => r.CompletedAt);
            var before = after.FirstOrDefault(p => p.Provider == name) ?? new ProviderProgress(name);
            var next = results.All(r => r.Success)
                ? before with
                {
                    Failures = 0,
                    FailedAt = null,
                    StatusCodes = [],
                    ReviewState = null,
                    DeliveredAt = at,
                    RecordId = recordId,
                }
                : before with
                {
                    Failures = before.Failures + 1,
                    FailedAt = at,
                    RecordId = recordId,
                    StatusCodes = [.. results.Select(r => r.StatusCode).OfType<int>()],
                    ReviewState = null,
                };
            after = after.RemoveAll(p => p.Provider == name).Add(next);
        }

        return this with { Providers = [.. after.OrderBy(p => AssuranceNames.Providers.IndexOf(p.Provider))] };
    }

    /// <summary>The state after a decision about the retry that follows a provider's n-th failure; null when that has passed.</summary>
    public AuditDeliveryState? Reviewed(string provider, int failures, string state, Acceptance? by = null) =>
        Find(provider) is { IsFailing: true } progress && progress.Failures == failures && !progress.RetryBegan
            ? With(state is "accepted" or "resolved"
                ? progress with { ReviewState = state, Accepted = failures, AcceptedBy = by }
                : progress with { ReviewState = state, Accepted = null, AcceptedBy = null })
            : null;

    /// <summary>The state once the retry after a provider's n-th failure has begun; null when it may not, or began before.</summary>
    public AuditDeliveryState? Retrying(string provider, int failures, DateTimeOffset now) =>
        Find(provider) is { IsFailing: true, IsAccepted: true } progress && progress.Failures == failures && !progress.RetryBegan
            ? With(progress with { RetriedAt = now, Retried = failures })
            : null;

    /// <summary>
    /// The state with retries that began long ago and have no end counted as failures: their sender is gone, and nobody knows what arrived.
    /// </summary>
    public AuditDeliveryState Settled(DateTimeOffset now) =>
        Providers.Any(p => p.IsLost(now))
            ? this with
            {
                Providers =
                [
                    .. Providers.Select(p =>
                        p.IsLost(now) ? p with { Failures = p.Failures + 1, FailedAt = p.RetriedAt, StatusCodes = [], ReviewState = null } : p
                    ),
                ],
            }
            : this;

    /// <summary>A provider's part; null when it was never sent to.</summary>
    public ProviderProgress? Find(string provider) => Providers.FirstOrDefault(p => p.Provider == provider);

    private AuditDeliveryState With(ProviderProgress changed) =>
        this with
        {
            Providers = [.. Providers.Select(p => p.Provider == changed.Provider ? changed : p)],
        };
}

/// <summary>What allowed a retry.</summary>
/// <param name="AcknowledgementId">The acknowledgement.</param>
/// <param name="Subject">Who was signed in and gave it.</param>
public sealed record Acceptance(string AcknowledgementId, string Subject);

/// <summary>Where a delivery stands with one provider.</summary>
public sealed record ProviderProgress(string Provider)
{
    /// <summary>Failed deliveries since the last success; each may have had several attempts.</summary>
    public int Failures { get; init; }

    /// <summary>When the last one failed.</summary>
    public DateTimeOffset? FailedAt { get; init; }

    /// <summary>When the provider took it.</summary>
    public DateTimeOffset? DeliveredAt { get; init; }

    /// <summary>The row with the evidence of the last delivery.</summary>
    public string RecordId { get; init; } = "";

    /// <summary>Answers of the last failure.</summary>
    public ImmutableArray<int> StatusCodes { get; init; } = [];

    /// <summary>What was decided about the next retry; null for nothing yet.</summary>
    public string? ReviewState { get; init; }

    /// <summary>After which failure a retry was accepted last; null for none.</summary>
    public int? Accepted { get; init; }

    /// <summary>Which acknowledgement accepted it; null for none, and for those of the first release.</summary>
    public Acceptance? AcceptedBy { get; init; }

    /// <summary>After which failure a retry began last; null for none.</summary>
    public int? Retried { get; init; }

    /// <summary>When that was.</summary>
    public DateTimeOffset? RetriedAt { get; init; }

    /// <summary>Whether the provider has not got it.</summary>
    public bool IsFailing => Failures > 0;

    /// <summary>Whether the next retry was accepted.</summary>
    public bool IsAccepted => IsFailing && Accepted == Failures;

    /// <summary>Whether the retry after the last failure has begun: its end may be unknown, and it does not begin again.</summary>
    public bool RetryBegan => IsFailing && Retried == Failures;

    /// <summary>Whether a retry that began has no end and will have none.</summary>
    public bool IsLost(DateTimeOffset now) => RetryBegan && RetriedAt + LongestRetry <= now;

    // Far beyond the bound of a delivery.
    private static readonly TimeSpan LongestRetry = TimeSpan.FromMinutes(5);
}
