using System.CommandLine;
using Cavra.Actors.Cli.Proposals;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>Implements <c>cavra runbook proposal</c>, which reviews runbooks proposed by operators and AI agents.</summary>
internal static class ProposalCommands
{
    private const string Root = "/api/v1/runbook-proposals";

    internal static Command Create(CliContext context)
    {
        var builder = new ProposalCommandBuilder(context, Root, readerRole: "viewer");
        return new("proposal", "Review runbooks proposed by operators and AI agents")
        {
            builder.CreateList(
                "runbook",
                new Column("PROPOSAL", "proposal_id"),
                new Column("RUNBOOK", "runbook_id"),
                new Column("STATE", "state"),
                new Column("BY", "proposed_by"),
                new Column("AT", proposal => proposal.Time("proposed_at")),
                new Column("REASON", "reason")),
            builder.CreateShow("Show the source of a proposed runbook", "runbook_id", (_, proposal) => proposal.Text("source")),
            builder.CreateDecision("accept", "Accept a proposal and save it as the runbook's latest version", "runbook_id", "state"),
            builder.CreateDecision("decline", "Decline a runbook proposal", "runbook_id", "state"),
        };
    }
}
