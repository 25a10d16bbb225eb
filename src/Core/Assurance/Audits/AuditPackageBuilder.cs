namespace Cavra.Actors.Assurance;

/// <summary>Builds audit packages and their delivery plans. All methods are pure.</summary>
public static class AuditPackageBuilder
{
    /// <summary>Builds an audit package from the notified routes that match the filter.</summary>
    /// <param name="plans">For each schedule, the newest plan that notified at least one provider.</param>
    /// <param name="acknowledgements">The acknowledgements, newest first.</param>
    public static AuditPackage BuildPackage(
        string auditId,
        string generatedBy,
        AuditFilter filter,
        IEnumerable<NotificationPlan> plans,
        ImmutableArray<Acknowledgement> acknowledgements,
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
            select ToAuditRoute(
                plan,
                route,
                acknowledgements.FirstOrDefault(
                    a => a.ScheduleId == route.ScheduleId && a.Provider == route.Provider && a.AcknowledgedAt >= plan.GeneratedAt)
            ),
        ];
        int CountRoutesInState(string state) => routes.Count(r => r.AcknowledgementState == state);
        var outstanding = routes.Count(r => !r.Acknowledged);
        return new(
            AssuranceNames.GetSchemaVersion(AssuranceNames.AuditPackage), AssuranceNames.Product, auditId, now, generatedBy,
            new(filter.ScheduleId ?? "", filter.Provider ?? "", filter.Owner ?? ""), routes.Length, routes.Count(r => r.AcknowledgementId.Length > 0),
            CountRoutesInState("acknowledged"), CountRoutesInState("resolved"), CountRoutesInState("escalated"), CountRoutesInState("dismissed"),
            outstanding, outstanding > 0 ? "critical" : "healthy", routes,
            ["newest-acknowledgement-of-each-route", "notes-stay-in-the-acknowledgement", "holds-no-connector-secrets"]);
    }

    public static AuditDeliveryPlan BuildDeliveryPlan(
        string deliveryId,
        AuditPackage package,
        DeliverAudit command,
        ImmutableArray<string> providers,
        DateTimeOffset now
    ) =>
        new(
            AssuranceNames.GetSchemaVersion(AssuranceNames.AuditDeliveryPlan),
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

    private static AuditRoute ToAuditRoute(NotificationPlan plan, DrillRoute route, Acknowledgement? acknowledgement) =>
        new(
            route.RouteId,
            route.ScheduleId,
            plan.PlanId,
            route.Provider,
            route.Owner,
            route.EscalationOwner,
            route.Action,
            plan.GeneratedAt,
            acknowledgement?.AcknowledgementState ?? "outstanding",
            acknowledgement?.AcknowledgementState is "acknowledged" or "resolved",
            acknowledgement?.AcknowledgedBy ?? "",
            acknowledgement?.AcknowledgedAt,
            acknowledgement?.ExternalRef ?? "",
            acknowledgement?.AcknowledgementId ?? ""
        );
}
