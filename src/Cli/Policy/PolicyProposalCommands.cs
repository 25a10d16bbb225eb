using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Proposals;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Policy;

/// <summary>
/// Implements <c>cavra policy show</c>, <c>propose</c> and <c>proposal</c>. One admin proposes a policy, and another admin must accept it.
/// </summary>
internal sealed class PolicyProposalCommands() : ProposalCommands<PolicyProposal>(readerRole: "admin")
{
    private readonly Option<bool> _text = new("--text") { Description = "Show the full policy instead of a diff" };

    internal static Command CreateShowPolicyCommand(CliContext context)
    {
        var effective = new Option<bool>("--effective") { Description = "Include everything that the policy's preset supplies" };
        return new Command("show", "Show the active policy") { effective }
            .WithApiHandler(context, "admin", call => ShowPolicyAsync(call, call.GetValue(effective)));
    }

    private static async Task<int> ShowPolicyAsync(ApiCommandContext call, bool isEffective)
    {
        var policy = await call.Client.Policy.GetAsync(call.CancellationToken);
        if (call.Printer.TryPrintJson(policy)) return ExitCodes.Ok;
        call.Printer.PrintStatus(policy.Kept switch
        {
            "file" => $"loaded from {policy.File}",
            "accepted" when policy.Proposal.IsInitialChoice =>
                $"chosen by {policy.Proposal.DecidedBy}: {policy.Proposal.Reason}",
            "accepted" => $"proposed by {policy.Proposal.ProposedBy}, accepted by {policy.Proposal.DecidedBy}: "
                + policy.Proposal.Reason,
            _ => "the default policy",
        });
        if (policy.Problem is { Length: > 0 } problem) call.Printer.PrintStatus(problem);
        var hasPreset = policy.Effective.Length > 0;
        if (hasPreset && !isEffective) call.Printer.PrintStatus($"to include the preset's rules, run: {CliExecutable.Name} policy show --effective");
        call.Printer.WriteLines(hasPreset && isEffective ? policy.Effective : policy.Data);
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
        var proposal = await call.Client.Policy.Proposals.PostAsync(
            new PolicyProposalRequest { Data = text, Reason = reason }, call.CancellationToken);
        return await PrintNewProposalAsync(call, proposal);
    }

    internal static async Task<int> PrintNewProposalAsync(ApiCommandContext call, PolicyProposal proposal)
    {
        if (call.Printer.TryPrintJson(proposal)) return ExitCodes.Ok;
        PolicyPresetCommand.PrintEffects(call.Printer, proposal);
        PolicyPresetCommand.PrintWarnings(call.Printer, proposal.Warnings);
        await WaitingProposalPrinter.PrintAsync(call, "policy", proposal.ProposalId);
        return ExitCodes.Ok;
    }

    internal static Command CreateProposalCommand(CliContext context)
    {
        var proposals = new PolicyProposalCommands();
        return new("proposal", "Review policy proposals")
        {
            proposals.CreateListCommand(
                context,
                "policy",
                new("PROPOSAL", proposal => proposal.ProposalId),
                new("STATE", proposal => proposal.State),
                new("BY", proposal => proposal.ProposedBy),
                new("AT", proposal => proposal.ProposedAt.ToLocalTimeText()),
                new("DECIDED BY", proposal => proposal.DecidedBy),
                new("REASON", proposal => proposal.Reason)),
            proposals.CreateShowCommand(context, "Show the changes in a policy proposal", proposals._text),
            proposals.CreateAcceptCommand(context, "Accept a proposed policy and activate it on all Cavra servers"),
            proposals.CreateDeclineCommand(context, "Decline a policy proposal, or withdraw one that you submitted"),
        };
    }

    protected override async Task<IApiPage<PolicyProposal>> ListAsync(ApiCommandContext call, string? state) =>
        await call.Client.Policy.Proposals.GetAsync(new() { Limit = 200, State = state }, call.CancellationToken);

    protected override Task<PolicyProposal> GetAsync(ApiCommandContext call, string id) =>
        call.Client.Policy.Proposals[id].GetAsync(call.CancellationToken);

    protected override Task<PolicyProposal> AcceptAsync(ApiCommandContext call, string id, string? notes) =>
        call.Client.Policy.Proposals[id].Accept.PostAsync(new PolicyDecisionNotes { Notes = notes }, call.CancellationToken);

    protected override Task<PolicyProposal> DeclineAsync(ApiCommandContext call, string id, string? notes) =>
        call.Client.Policy.Proposals[id].Decline.PostAsync(new PolicyDecisionNotes { Notes = notes }, call.CancellationToken);

    protected override async Task PrintAsync(ApiCommandContext call, PolicyProposal proposal)
    {
        call.Printer.PrintStatus($"{proposal.State}, proposed by {call.Printer.Names.Format(proposal.ProposedBy)}: {proposal.Reason}");
        PolicyPresetCommand.PrintEffects(call.Printer, proposal);
        PolicyPresetCommand.PrintWarnings(call.Printer, proposal.Warnings);
        var showsText = call.GetValue(_text);
        call.Printer.WriteLines(showsText ? proposal.Data : UnifiedDiffFormatter.FormatDiff(proposal.Former, proposal.Data));
        if (!showsText) await PrintPastRunsAsync(call, proposal);
    }

    protected override string FormatDecision(PolicyProposal proposal) => $"{proposal.ProposalId}: {proposal.State}";

    // The diff of a switch has one line, which does not show its effect.
    private static async Task PrintPastRunsAsync(ApiCommandContext call, PolicyProposal proposal)
    {
        if (proposal.State != "open" || proposal.Preset.Length == 0) return;
        var me = await call.Client.Me.GetAsync(call.CancellationToken);
        if (me.Roles.Contains("admin", StringComparer.Ordinal))
            await PolicyTryCommand.SimulatePolicyAsync(call, proposal.Data, call.Context.Time.GetUtcNow() - PolicyTryCommand.DefaultPeriod);
    }
}
