using Cavra.Actors.Identity;

namespace Cavra.Actors.Assurance;

/// <summary>Builds test data for the release assurance tests.</summary>
internal static class Given
{
    public static readonly DateTimeOffset Now = new(2026, 1, 31, 12, 0, 0, TimeSpan.Zero);

    public static readonly AssuranceRequest Request = new(new Actor { Subject = "otto", Tenant = new("t") }, "console", null);

    public static readonly DeliveryOrder ToAll = new([], 2, TimeSpan.FromSeconds(10));

    /// <summary>Creates a delivery with the given result for each provider.</summary>
    public static ConnectorDelivery Delivery(DateTimeOffset at, params (string Provider, bool Success)[] results) =>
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
    /// Creates an audit delivery that failed <paramref name="failures"/> times for one provider, most recently at <paramref name="last"/>.
    /// </summary>
    public static AuditDeliveryState Failed(string id, string provider, int failures, DateTimeOffset last)
    {
        var state = new AuditDeliveryState(id, "audit-" + id, []);
        for (var n = failures; n > 0; n--) state = state.ApplyDelivery(Delivery(last.AddHours(1 - n), (provider, false)), $"row-{failures - n + 1}");
        return state;
    }

    public static RetryPlan Plan(DateTimeOffset at, params AuditDeliveryState[] deliveries) =>
        AuditRetryPlanner.BuildRetryPlan("gordackretry-1", "console", deliveries, new(), at);

    public static RunAuditWorker Command(bool dry = true, bool enabled = true, int interval = 60, int most = 5) =>
        new(Request, dry, most, new(), interval, enabled, $"every_{interval}_minutes", ToAll);

    public static WorkerRun Run(DateTimeOffset at, bool enabled = true, params AuditDeliveryState[] deliveries) =>
        RetryWorkerPlanner.PlanRun(Command(enabled: enabled), Plan(at, deliveries), [.. deliveries], at);
}
