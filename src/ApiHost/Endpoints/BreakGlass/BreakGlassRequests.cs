using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http.Requests;

namespace Cavra.Actors.ApiHost.Endpoints.BreakGlass;

internal abstract record EmergencyAccessRequest : IApiRequest
{
    [Required, Masked(2000), Description("The reason")]
    public string Reason { get; init; } = "";

    [Range(1, 4), Description("Duration in hours (default: 1)")]
    public int Hours { get; init; } = 1;
}

internal sealed record BreakGlassRequest : EmergencyAccessRequest
{
    [Required, Name(200), Description("The ticket ID")]
    public string TicketId { get; init; } = "";
}

internal sealed record EmergencyLoginRequest : EmergencyAccessRequest
{
    [Required, Name(200), Description("The person's subject")]
    public string Person { get; init; } = "";

    [Name(200), Description("The person's tenant, if several have this subject")]
    public string? Tenant { get; init; }
}

internal sealed record BreakGlassReview : IApiRequest
{
    [Required, Masked(2000), Description("A description of what the break-glass access was used for")]
    public string Notes { get; init; } = "";
}
