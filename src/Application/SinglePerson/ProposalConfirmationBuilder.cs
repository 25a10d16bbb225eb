using System.Security.Cryptography;
using Cavra.Actors.Access;
using Cavra.Actors.Hosts.Diffs;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Proposals;
using Cavra.Actors.Runbooks;
using Cavra.Actors.SinglePerson;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.SinglePerson;

/// <summary>Binds a confirmation to the whole content of a proposal, and describes that content.</summary>
public static class ProposalConfirmationBuilder
{
    public static Confirmation Create<T>(TenantId tenant, T proposal)
        where T : Proposal
    {
        var digest = SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(proposal, WireJson.Options));
        return new(tenant, typeof(T).Name, proposal.ProposalId, Convert.ToHexStringLower(digest));
    }

    internal static ConfirmationSummary Describe(Proposal proposal)
    {
        var (title, path, change) = proposal switch
        {
            PolicyProposal policy => ("Change the policy", "/policy", UnifiedDiff.FormatHunks(policy.Former!, policy.Data!, hasContext: true)),
            RunbookProposal runbook => ($"Save the runbook {runbook.RunbookId}", "/agents", runbook.Source),
            TargetProposal inventory => ("Widen access", "/access", string.Join('\n', inventory.Targets.Select(DescribeTarget))),
            UserProposal user => ($"Change the user {user.After.Name}", "/people", DescribeUser(user.After)),
            _ => throw new InvalidOperationException($"Unsupported proposal type: {proposal.GetType().Name}."),
        };
        return new(title, path, [("Proposed by", proposal.ProposedBy), ("Reason", proposal.Reason), ("Change", change)]);
    }

    private static string DescribeUser(BuiltInUser user) =>
        $"Roles and groups: {string.Join(", ", user.Roles.Concat(user.Groups))}\n"
            + "Another approver needs no confirmation from you, and another admin ends single-person mode for good.";

    private static string DescribeTarget(ProposedTarget target) => $"{target.Effect}\n{target.Changes}";
}
