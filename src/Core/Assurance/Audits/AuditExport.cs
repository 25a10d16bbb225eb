using Cavra.Actors.Identity;

namespace Cavra.Actors.Assurance;

/// <summary>Loads notification plans and acknowledgements and builds an audit package from them.</summary>
internal static class AuditExport
{
    public static async Task<AuditPackage> Package(
        IAssuranceReader reader,
        TenantId tenant,
        string auditId,
        string generatedBy,
        AuditFilter filter,
        DateTimeOffset now
    )
    {
        var plans = await reader.NewestPlans(tenant, AssuranceNames.Metadata(AssuranceNames.NotificationPlan), CancellationToken.None);
        var said = await reader.NewestAcknowledgements(tenant, AssuranceNames.Metadata(AssuranceNames.NotificationAck), CancellationToken.None);
        return AuditRules.Package(
            auditId, generatedBy, filter, plans.Select(row => EvidenceRows.Document<NotificationPlan>(AssuranceNames.NotificationPlan, row)),
            [.. said.Select(row => EvidenceRows.Document<Acknowledgement>(AssuranceNames.NotificationAck, row))], now);
    }
}
