using Cavra.Actors.Identity;

namespace Cavra.Actors.Assurance;

/// <summary>Builds test data for the release assurance tests.</summary>
internal static class AssuranceTestData
{
    public static readonly DateTimeOffset Now = new(2026, 1, 31, 12, 0, 0, TimeSpan.Zero);

    public static readonly AssuranceRequest Request = new(new Actor { Subject = "otto", Tenant = new("t") }, "console", null);

    public static readonly DeliveryOrder ToAllProviders = new([], 2, TimeSpan.FromSeconds(10));

    /// <summary>Creates a delivery with the given result for each provider.</summary>
    public static ConnectorDelivery CreateDelivery(DateTimeOffset at, params (string Provider, bool Success)[] results) =>
        ConnectorDelivery.FromResults(
            "event",
            "id",
            at,
            [
                .. results.Select(r => new ProviderDelivery(
                    r.Provider,
                    r.Success,
                    r.Success ? 200 : 503,
                    1,
                    at,
                    at,
                    r.Success ? null : "HTTP 503",
                    new("POST", "http://x", ImmutableSortedDictionary<string, string>.Empty)
                )),
            ]
        );

    /// <summary>
    /// Creates an audit delivery that failed <paramref name="failures"/> times for one provider, most recently at <paramref name="lastFailureAt"/>.
    /// </summary>
    public static AuditDeliveryState CreateFailedDelivery(string id, string provider, int failures, DateTimeOffset lastFailureAt)
    {
        var state = new AuditDeliveryState(id, "audit-" + id, []);
        for (var n = failures; n > 0; n--) state = state.ApplyDelivery(CreateDelivery(lastFailureAt.AddHours(1 - n), (provider, false)), $"row-{failures - n + 1}");
        return state;
    }

    public static RetryPlan CreateRetryPlan(DateTimeOffset at, params AuditDeliveryState[] deliveries) =>
        AuditRetryPlanner.BuildRetryPlan("gordackretry-1", "console", deliveries, new(), at);

    public static RunAuditWorker CreateRunCommand(bool dryRun = true, bool enabled = true, int interval = 60, int maxRetries = 5) =>
        new(Request, dryRun, maxRetries, new(), interval, enabled, $"every_{interval}_minutes", ToAllProviders);

    public static WorkerRun CreateWorkerRun(DateTimeOffset at, bool enabled = true, params AuditDeliveryState[] deliveries) =>
        RetryWorkerPlanner.PlanRun(CreateRunCommand(enabled: enabled), CreateRetryPlan(at, deliveries), [.. deliveries], at);
}
