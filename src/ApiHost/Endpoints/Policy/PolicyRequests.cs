using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Endpoints.Proposals;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Policy.Rules;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

internal sealed record PolicyText : IApiRequest
{
    [Required, MaxLength(PolicyData.MaxBytes), Description("The policy, in YAML")]
    public string Data { get; init; } = "";
}

[SchemaName("PolicyTrial")]
internal sealed record PolicyTrialRequest : IApiRequest
{
    [Required, MaxLength(PolicyData.MaxBytes), Description("The policy to simulate, in YAML")]
    public string Data { get; init; } = "";

    [Description("Include runs requested since this time (default: the last 90 days)")]
    public DateTimeOffset? Since { get; init; }
}

internal sealed record PresetRequest : IApiRequest
{
    [AllowedValues(PolicyPresetCatalog.Team, PolicyPresetCatalog.Strict), Description("The preset (required)")]
    public string? Preset { get; init; }

    [Masked(ProposalDecision.MaxTextLength), Description("The reason for the change")]
    public string? Reason { get; init; }
}
