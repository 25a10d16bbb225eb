using System.Text.Json.Nodes;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Proposals;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Proposals;

/// <summary>Builds the notification that asks an admin to review a proposal. It contains none of the proposed text.</summary>
public static class ProposalNotificationBuilder
{
    public static OutboxRow BuildOpenedRow(TenantId tenant, Proposal proposal)
    {
        var traits = ProposalTraits.For(proposal);
        var payload = new JsonObject
        {
            ["event"] = NotificationEventTypes.ProposalOpened,
            ["tenant_id"] = tenant.Value,
            ["proposal_id"] = proposal.ProposalId,
            ["kind"] = traits.Kind,
            ["proposed_by"] = proposal.ProposedBy,
            ["next_command"] = $"cavra {traits.Kind} proposal show {proposal.ProposalId}",
            ["at"] = WireTimeFormatter.FormatTimestamp(proposal.ProposedAt),
            ["link"] = traits.ConsolePath,
        };
        if (proposal is RunbookProposal runbook) payload["runbook_id"] = runbook.RunbookId;
        if (proposal is UserProposal user) payload["user"] = user.After.Name;
        const string Type = NotificationEventTypes.ProposalOpened;
        return new(Type, $"{Type}:{tenant.Value}:{traits.Kind}:{proposal.ProposalId}", payload.ToJsonString());
    }
}
