using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.BreakGlass;

namespace Cavra.Actors.ApiHost.Endpoints.BreakGlass;

/// <summary>Example responses for the OpenAPI document. They show one break-glass request in each of its states.</summary>
internal static class BreakGlassExamples
{
    private static readonly DateTimeOffset RequestTime = new(2026, 1, 31, 12, 0, 0, TimeSpan.Zero);

    private static readonly BreakGlassItem RequestedItem = new()
    {
        BreakGlassId = "bg-0011223344556677",
        TenantId = new("tenant-demo"),
        State = BreakGlassState.Requested,
        TicketId = "INC-1",
        Reason = "both approvers are unreachable",
        Hours = 2,
        RequestedBy = "admin",
        RequestedAt = RequestTime,
        ExpiresAt = RequestTime.AddHours(2),
    };

    private static readonly BreakGlassItem ConfirmedItem = RequestedItem with
    {
        State = BreakGlassState.Active,
        ConfirmedBy = "admin2",
        ConfirmedAt = RequestTime,
        ReviewDueAt = RequestTime.AddHours(24),
    };

    public static string Requested => Serialize(RequestedItem);

    public static string Confirmed => Serialize(ConfirmedItem);

    public static string Reviewed => Serialize(ConfirmedItem with
    {
        State = BreakGlassState.Reviewed,
        ReviewedBy = "auditor",
        ReviewedAt = RequestTime.AddHours(20),
        Notes = "used once for INC-1, as agreed",
    });

    private static string Serialize(BreakGlassItem item) => JsonSerializer.Serialize(item, ApiJsonTypeCache<BreakGlassItem>.TypeInfo);
}
