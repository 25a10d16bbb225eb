using Cavra.Actors.Identity;

namespace Cavra.Actors.Assurance;

/// <summary>Loads notification plans and acknowledgements and builds an audit package from them.</summary>
internal static class AuditPackageExporter
{
    public static async Task<AuditPackage> ExportPackageAsync(
        IAssuranceReader reader,
        TenantId tenant,
        string auditId,
        string generatedBy,
        AuditFilter filter,
        DateTimeOffset now
    )
    {
        var plans = await reader.GetNewestPlansAsync(tenant, AssuranceNames.GetMetadataKind(AssuranceNames.NotificationPlan), CancellationToken.None);
        var acknowledgements = await reader.GetNewestAcknowledgementsAsync(
            tenant, AssuranceNames.GetMetadataKind(AssuranceNames.NotificationAck), CancellationToken.None);
        return AuditPackageBuilder.BuildPackage(
            auditId, generatedBy, filter, plans.Select(row => EvidenceRowMapper.ReadDocument<NotificationPlan>(AssuranceNames.NotificationPlan, row)),
            [.. acknowledgements.Select(row => EvidenceRowMapper.ReadDocument<Acknowledgement>(AssuranceNames.NotificationAck, row))], now);
    }
}
