using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Proposals;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Policy;

/// <summary>
/// Implements <c>cavra policy show</c>, <c>propose</c> and <c>proposal</c>. One admin proposes a policy, and another admin must accept it.
/// </summary>
internal static class PolicyProposals
{
    private const string Root = "/api/v1/policy/proposals";

    internal static Command Show(CliContext context) => new Command("show", "Show the active policy").Acting(context, "admin", async call =>
    {
        var policy = await call.Api.GetAsync("/api/v1/policy", call.Stop);
        if (call.Printer.WroteJson(policy)) return ExitCodes.Ok;
        call.Printer.Remark(policy.Text("kept") switch
        {
            "file" => $"loaded from {policy.Text("file")}",
            "accepted" => $"proposed by {policy.Text("proposal.proposed_by")}, accepted by {policy.Text("proposal.decided_by")}: "
                + policy.Text("proposal.reason"),
            _ => "the default policy",
        });
        if (policy.Text("problem") is { Length: > 0 } problem) call.Printer.Remark(problem);
        call.Printer.WriteLines(policy.Text("data"));
        return ExitCodes.Ok;
    });

    internal static Command Propose(CliContext context)
    {
        var file = new Argument<string>("FILE") { Description = "Policy file" };
        var reason = new Option<string>("--reason", "-r") { Description = "Reason for the change", HelpName = "TEXT", Required = true };
        var command = new Command("propose", "Propose a policy change, which takes effect when another admin accepts it") { file, reason };
        return command.Acting(context, "admin", async call =>
        {
            var text = await PolicyCommands.Text(context, call.Value(file)!, call.Stop);
            var proposal = await call.Api.PostAsync(Root, json =>
            {
                json.WriteString("data", text);
                json.WriteString("reason", call.Value(reason));
            }, null, call.Stop);
            return call.Printer.Answer(proposal, () =>
            {
                call.Printer.Line($"{proposal.Text("proposal_id")} is waiting for another admin to accept it");
                call.Printer.Remark($"to accept it, another admin runs: {ThisCommand.Name} policy proposal accept {proposal.Text("proposal_id")}");
            });
        });
    }

    internal static Command Proposals(CliContext context)
    {
        var builder = new ProposalCommandBuilder(context, Root, readerRole: "admin");
        var text = new Option<bool>("--text") { Description = "Show the full policy instead of a diff" };
        return new("proposal", "Review policy proposals")
        {
            builder.CreateList(
                "policy",
                new Column("PROPOSAL", "proposal_id"),
                new Column("STATE", "state"),
                new Column("BY", "proposed_by"),
                new Column("AT", proposal => proposal.Time("proposed_at")),
                new Column("DECIDED BY", "decided_by"),
                new Column("REASON", "reason")),
            builder.CreateShow(
                "Show the changes in a policy proposal",
                "state",
                (call, proposal) => call.Value(text) ? proposal.Text("data") : UnifiedDiff.Of(proposal.Text("former"), proposal.Text("data")),
                text),
            builder.CreateDecision("accept", "Accept a proposal and activate its policy on all servers", "state"),
            builder.CreateDecision("decline", "Decline a proposal, or withdraw your own", "state"),
        };
    }
}
