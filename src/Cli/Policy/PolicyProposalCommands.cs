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

    internal static Command CreateShowPolicyCommand(CliContext context)
    {
        var effective = new Option<bool>("--effective") { Description = "Include everything that the policy's preset supplies" };
        return new Command("show", "Show the active policy") { effective }
            .WithApiHandler(context, "admin", call => ShowPolicyAsync(call, call.GetValue(effective)));
    }

    private static async Task<int> ShowPolicyAsync(ApiCommandContext call, bool isEffective)
    {
        var policy = await call.Api.GetAsync("/api/v1/policy", call.CancellationToken);
        if (call.Printer.TryPrintJson(policy)) return ExitCodes.Ok;
        call.Printer.PrintStatus(policy.GetText("kept") switch
        {
            "file" => $"loaded from {policy.GetText("file")}",
            "accepted" when policy.IsTrue("proposal.is_initial_choice") =>
                $"chosen by {policy.GetText("proposal.decided_by")}: {policy.GetText("proposal.reason")}",
            "accepted" => $"proposed by {policy.GetText("proposal.proposed_by")}, accepted by {policy.GetText("proposal.decided_by")}: "
                + policy.GetText("proposal.reason"),
            _ => "the default policy",
        });
        if (policy.GetText("problem") is { Length: > 0 } problem) call.Printer.PrintStatus(problem);
        var hasPreset = policy.GetText("effective").Length > 0;
        if (hasPreset && !isEffective) call.Printer.PrintStatus($"to include the preset's rules, run: {CliExecutable.Name} policy show --effective");
        call.Printer.WriteLines(policy.GetText(hasPreset && isEffective ? "effective" : "data"));
        return ExitCodes.Ok;
    }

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
        return call.Printer.PrintResponse(proposal, () => PrintWaitingProposal(call.Printer, proposal.GetText("proposal_id")));
    }

    internal static void PrintWaitingProposal(CliOutputPrinter printer, string id)
    {
        printer.PrintLine($"{id} is waiting for another admin to accept it");
        printer.PrintStatus($"to accept it, ask another admin to run: {CliExecutable.Name} policy proposal accept {id}");
    }

    // The diff of a switch has one line, which does not show its effect.
    private static async Task PrintPastRunsAsync(CliContext context, ApiCommandContext call, JsonElement proposal)
    {
        if (proposal.GetText("state") != "open" || proposal.GetText("preset").Length == 0) return;
        var me = await call.Api.GetAsync("/api/v1/me", call.CancellationToken);
        if (me.GetItems("roles").Any(role => role.GetString() == "admin"))
            await PolicyTryCommand.SimulatePolicyAsync(call, proposal.GetText("data"), context.Time.GetUtcNow() - PolicyTryCommand.DefaultPeriod);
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
                (call, proposal) =>
                {
                    PolicyPresetCommand.PrintPresetChange(call.Printer, proposal);
                    return call.GetValue(text)
                        ? proposal.GetText("data")
                        : UnifiedDiffFormatter.FormatDiff(proposal.GetText("former"), proposal.GetText("data"));
                },
                text,
                (call, proposal) => call.GetValue(text) ? Task.CompletedTask : PrintPastRunsAsync(context, call, proposal)),
            builder.CreateDecisionCommand("accept", "Accept a proposed policy and activate it on all Cavra servers", "state"),
            builder.CreateDecisionCommand("decline", "Decline a policy proposal, or withdraw one that you submitted", "state"),
        };
    }
}
