using System.CommandLine;
using Cavra.Actors.Cli.Proposals;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>Implements <c>cavra runbook proposal</c>, which reviews runbooks proposed by operators and AI agents.</summary>
internal static class RunbookProposalCommands
{
    private const string CollectionPath = "/api/v1/runbook-proposals";

    internal static Command Create(CliContext context)
    {
        var builder = new ProposalCommandBuilder(context, CollectionPath, readerRole: "viewer");
        return new("proposal", "Review runbooks proposed by operators and AI agents")
        {
            builder.CreateListCommand(
                "runbook",
                new JsonTableColumn("PROPOSAL", "proposal_id"),
                new JsonTableColumn("RUNBOOK", "runbook_id"),
                new JsonTableColumn("STATE", "state"),
                new JsonTableColumn("BY", "proposed_by"),
                new JsonTableColumn("AT", proposal => proposal.GetLocalTimeText("proposed_at")),
                new JsonTableColumn("REASON", "reason")),
            builder.CreateShowCommand("Show the source of a proposed runbook", "runbook_id", (_, proposal) => proposal.GetText("source")),
            builder.CreateDecisionCommand("accept", "Accept a proposal and save it as the runbook's latest version", "runbook_id", "state"),
            builder.CreateDecisionCommand("decline", "Decline a runbook proposal", "runbook_id", "state"),
        };
    }
}
