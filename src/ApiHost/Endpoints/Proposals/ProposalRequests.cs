using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.ApiHost.Endpoints.Proposals;

internal sealed record ProposalQuery : PageQuery
{
    [Description("Filter by state")]
    public ProposalState? State { get; init; }
}

internal record ProposalDecision : IApiRequest
{
    public const int MaxTextLength = 2000;

    [Masked(MaxTextLength), Description("A comment for the proposer")]
    public string? Notes { get; init; }
}

// The .NET client has a class for each of these names.
internal sealed record PolicyDecisionNotes : ProposalDecision;

internal sealed record TargetDecisionNotes : ProposalDecision;

internal sealed record UserDecisionNotes : ProposalDecision;

internal sealed record PolicyProposalRequest : IApiRequest
{
    [Required, MaxLength(PolicyData.MaxBytes), Description("The policy, in YAML")]
    public string Data { get; init; } = "";

    [Required, Masked(ProposalDecision.MaxTextLength), Description("The reason for the change")]
    public string Reason { get; init; } = "";
}

internal sealed record ProposalRequest : IApiRequest
{
    [Required, Name(200), Description("The runbook ID")]
    public string RunbookId { get; init; } = "";

    [Required, MaxLength(RunbookProposal.MaxSourceLength), Description("The runbook source, in YAML or Markdown")]
    public string Source { get; init; } = "";

    [Required, Masked(ProposalDecision.MaxTextLength), Description("The reason for the proposal")]
    public string Reason { get; init; } = "";
}
