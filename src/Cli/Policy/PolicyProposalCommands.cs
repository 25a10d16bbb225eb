using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Proposals;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Policy;

/// <summary>
/// Implements <c>cavra policy show</c>, <c>propose</c> and <c>proposal</c>. One admin proposes a policy, and another admin must accept it.
/// </summary>
internal static class PolicyProposalCommands
{
    private const string CollectionPath = "/api/v1/policy/proposals";

    internal static Command CreateShowPolicyCommand(CliContext context) =>
        new Command("show", "Show the active policy").WithApiHandler(context, "admin", async call =>
    {
        var policy = await call.Api.GetAsync("/api/v1/policy", call.CancellationToken);
        if (call.Printer.TryPrintJson(policy)) return ExitCodes.Ok;
        call.Printer.PrintStatus(policy.GetText("kept") switch
        {
            "file" => $"loaded from {policy.GetText("file")}",
            "accepted" => $"proposed by {policy.GetText("proposal.proposed_by")}, accepted by {policy.GetText("proposal.decided_by")}: "
                + policy.GetText("proposal.reason"),
            _ => "the default policy",
        });
        if (policy.GetText("problem") is { Length: > 0 } problem) call.Printer.PrintStatus(problem);
        call.Printer.WriteLines(policy.GetText("data"));
        return ExitCodes.Ok;
    });

    internal static Command CreateProposeCommand(CliContext context)
    {
        var file = new Argument<string>("FILE") { Description = "Policy file" };
        var reason = new Option<string>("--reason", "-r") { Description = "Reason for the change", HelpName = "TEXT", Required = true };
        var command = new Command("propose", "Propose a policy change, which takes effect when another admin accepts it") { file, reason };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var text = await PolicyCommands.ReadTextFileAsync(context, call.GetValue(file)!, call.CancellationToken);
            return await ProposePolicyAsync(call, text, call.GetValue(reason));
        });
    }

    /// <summary>Submits a policy as a proposal and prints how to accept it.</summary>
    internal static async Task<int> ProposePolicyAsync(ApiCommandContext call, string text, string? reason)
    {
        var proposal = await call.Api.PostAsync(CollectionPath, json =>
        {
            json.WriteString("data", text);
            json.WriteString("reason", reason);
        }, null, call.CancellationToken);
        return call.Printer.PrintResponse(proposal, () =>
        {
            call.Printer.PrintLine($"{proposal.GetText("proposal_id")} is waiting for another admin to accept it");
            call.Printer.PrintStatus(
                $"to accept it, ask another admin to run: {CliExecutable.Name} policy proposal accept {proposal.GetText("proposal_id")}");
        });
    }

    internal static Command CreateProposalCommand(CliContext context)
    {
        var builder = new ProposalCommandBuilder(context, CollectionPath, readerRole: "admin");
        var text = new Option<bool>("--text") { Description = "Show the full policy instead of a diff" };
        return new("proposal", "Review policy proposals")
        {
            builder.CreateListCommand(
                "policy",
                new JsonTableColumn("PROPOSAL", "proposal_id"),
                new JsonTableColumn("STATE", "state"),
                new JsonTableColumn("BY", "proposed_by"),
                new JsonTableColumn("AT", proposal => proposal.GetLocalTimeText("proposed_at")),
                new JsonTableColumn("DECIDED BY", "decided_by"),
                new JsonTableColumn("REASON", "reason")),
            builder.CreateShowCommand(
                "Show the changes in a policy proposal",
                "state",
                (call, proposal) => call.GetValue(text)
                    ? proposal.GetText("data")
                    : UnifiedDiffFormatter.FormatDiff(proposal.GetText("former"), proposal.GetText("data")),
                text),
            builder.CreateDecisionCommand("accept", "Accept a proposed policy and activate it on all Cavra servers", "state"),
            builder.CreateDecisionCommand("decline", "Decline a policy proposal, or withdraw one that you submitted", "state"),
        };
    }
}
