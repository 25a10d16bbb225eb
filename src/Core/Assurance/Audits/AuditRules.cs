namespace Cavra.Actors.Assurance;

/// <summary>Builds audit packages and their delivery plans. All methods are pure.</summary>
public static class AuditRules
{
    /// <summary>Builds an audit package from the notified routes that match the filter.</summary>
    /// <param name="plans">For each schedule, the newest plan that notified at least one provider.</param>
    /// <param name="said">The acknowledgements, newest first.</param>
    public static AuditPackage Package(
        string auditId,
        string generatedBy,
        AuditFilter filter,
        IEnumerable<NotificationPlan> plans,
        ImmutableArray<Acknowledgement> said,
        DateTimeOffset now
    )
    {
        ImmutableArray<AuditRoute> routes =
        [
            .. from plan in plans
            from route in plan.RouteDecisions
            where
                route.Action == "deliver"
                && (filter.ScheduleId ?? route.ScheduleId) == route.ScheduleId
                && (filter.Provider ?? route.Provider) == route.Provider
                && (filter.Owner ?? route.Owner) == route.Owner
            select Route(
                plan,
                route,
                said.FirstOrDefault(a => a.ScheduleId == route.ScheduleId && a.Provider == route.Provider && a.AcknowledgedAt >= plan.GeneratedAt)
            ),
        ];
        int In(string state) => routes.Count(r => r.AcknowledgementState == state);
        var outstanding = routes.Count(r => !r.Acknowledged);
        return new(
            AssuranceNames.Schema(AssuranceNames.AuditPackage), AssuranceNames.Product, auditId, now, generatedBy,
            new(filter.ScheduleId ?? "", filter.Provider ?? "", filter.Owner ?? ""), routes.Length, routes.Count(r => r.AcknowledgementId.Length > 0),
            In("acknowledged"), In("resolved"), In("escalated"), In("dismissed"), outstanding, outstanding > 0 ? "critical" : "healthy", routes,
            ["newest-acknowledgement-of-each-route", "notes-stay-in-the-acknowledgement", "holds-no-connector-secrets"]);
    }

    public static AuditDeliveryPlan Plan(
        string deliveryId,
        AuditPackage package,
        DeliverAudit command,
        ImmutableArray<string> providers,
        DateTimeOffset now
    ) =>
        new(
            AssuranceNames.Schema(AssuranceNames.AuditDeliveryPlan),
            AssuranceNames.Product,
            deliveryId,
            package.AuditId,
            now,
            command.Request.GeneratedBy,
            command.Cadence,
            command.ScheduleRef,
            command.Order.Providers.IsEmpty ? "all" : string.Join(',', command.Order.Providers),
            providers,
            providers.Length,
            package.RouteCount,
            package.OutstandingCount,
            package.EscalatedCount,
            package.AlertLevel,
            ["delivers-the-public-safe-package", "holds-no-connector-secrets"]
        );

    private static AuditRoute Route(NotificationPlan plan, DrillRoute route, Acknowledgement? said) =>
        new(
            route.RouteId,
            route.ScheduleId,
            plan.PlanId,
            route.Provider,
            route.Owner,
            route.EscalationOwner,
            route.Action,
            plan.GeneratedAt,
            said?.AcknowledgementState ?? "outstanding",
            said?.AcknowledgementState is "acknowledged" or "resolved",
            said?.AcknowledgedBy ?? "",
            said?.AcknowledgedAt,
            said?.ExternalRef ?? "",
            said?.AcknowledgementId ?? ""
        );
}
