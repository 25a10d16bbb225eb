using Cavra.Actors.Access;
using Cavra.Actors.Policy;
using Cavra.Actors.Proposals;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.Domain.Proposals;

/// <summary>The names, people and limits in which the kinds of proposals differ.</summary>
/// <param name="Kind">The kind's name in notifications and in the CLI.</param>
/// <param name="ConsolePath">The console page on which admins review the proposal.</param>
/// <param name="MaxOpen">The maximum number of open proposals of this kind in a tenant.</param>
/// <param name="AuditObject">The object of the proposal's audit entries.</param>
/// <param name="AuditDetail">The detail of those entries.</param>
public sealed record ProposalTraits(string Kind, string ConsolePath, int MaxOpen, string AuditObject, string AuditDetail)
{
    /// <summary>The person who cannot accept the proposal, or null if any admin can.</summary>
    public string? Author { get; private init; }

    /// <summary>The person whose removal withdraws the proposal, in addition to the subject that made it.</summary>
    public string? Owner { get; private init; }

    private string DecisionPrefix { get; init; } = Kind;

    public static ProposalTraits For(Proposal proposal) => proposal switch
    {
        PolicyProposal policy => new("policy", "/policy", PolicyProposal.MaxOpenPerTenant, policy.ProposalId, DescribeChange(policy))
        {
            Author = policy.ProposedFor,
            Owner = policy.ProposedFor,
        },
        RunbookProposal runbook => new("runbook", "/agents", RunbookProposal.MaxOpenPerTenant, runbook.RunbookId, runbook.ProposalId)
        {
            DecisionPrefix = "runbook.proposal",
        },
        // It has no owner, because a repository's proposal does not come from the person who set up the repository.
        TargetProposal target => new("access", "/access", TargetProposal.MaxOpenPerTenant, target.ProposalId, target.Reason)
        {
            Author = target.ProposedFor,
        },
        UserProposal user => new("user", "/people", UserProposal.MaxOpenPerTenant, user.ProposalId, user.Reason)
        {
            Author = user.ProposedFor,
            Owner = user.ProposedFor,
        },
        _ => throw new InvalidOperationException($"Unsupported proposal type: {proposal.GetType().Name}."),
    };

    /// <summary>Returns the audit action for reaching a state, such as <c>policy.accept</c>.</summary>
    public string GetAuditAction(ProposalState state) => state switch
    {
        ProposalState.Open => $"{Kind}.propose",
        ProposalState.Accepted => $"{DecisionPrefix}.accept",
        _ => $"{DecisionPrefix}.decline",
    };

    private static string DescribeChange(PolicyProposal proposal)
    {
        var preset = proposal.Preset is null ? "" : $", preset {proposal.Preset}";
        return $"{proposal.Reason} ({proposal.Replaces[..12]} -> {proposal.Revision[..12]}{preset})";
    }
}
