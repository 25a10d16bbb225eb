using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Policy;

/// <summary><c>cavra policy show|propose|proposal</c>: one admin proposes a policy, another one accepts it.</summary>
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
        Print(call.Printer, policy.Text("data"));
        return ExitCodes.Ok;
    });

    internal static Command Propose(CliContext context)
    {
        var file = new Argument<string>("FILE") { Description = "Policy file" };
        var reason = new Option<string>("--reason", "-r") { Description = "Reason for the change", HelpName = "TEXT", Required = true };
        var command = new Command("propose", "Propose a policy, which takes effect when another admin accepts it") { file, reason };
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

    internal static Command Proposals(CliContext context) => new("proposal", "Review policy proposals")
    {
        List(context),
        Difference(context),
        Decide(context, "accept", "Accept a proposal and activate its policy on all servers"),
        Decide(context, "decline", "Decline a proposal, or withdraw your own"),
    };

    private static Command List(CliContext context)
    {
        var all = new Option<bool>("--all", "-a") { Description = "Include accepted and declined proposals" };
        return new Command("list", "List policy proposals") { all }.Acting(context, "admin", async call =>
        {
            var page = await call.Api.GetAsync($"{Root}?limit=200{(call.Value(all) ? "" : "&state=open")}", call.Stop);
            return call.Printer.Page(
                page,
                "no pending policy proposals",
                new Column("PROPOSAL", "proposal_id"),
                new Column("STATE", "state"),
                new Column("BY", "proposed_by"),
                new Column("AT", proposal => proposal.Time("proposed_at")),
                new Column("DECIDED BY", "decided_by"),
                new Column("REASON", "reason"));
        });
    }

    private static Command Difference(CliContext context)
    {
        var id = Id();
        var text = new Option<bool>("--text") { Description = "Show the full policy instead of a diff" };
        return new Command("show", "Show the changes in a policy proposal") { id, text }.Acting(context, "admin", async call =>
        {
            var proposal = await call.Api.GetAsync(Path(call.Value(id)), call.Stop);
            if (call.Printer.WroteJson(proposal)) return ExitCodes.Ok;
            call.Printer.Remark($"{proposal.Text("state")}, proposed by {proposal.Text("proposed_by")}: {proposal.Text("reason")}");
            Print(call.Printer, call.Value(text) ? proposal.Text("data") : UnifiedDiff.Of(proposal.Text("former"), proposal.Text("data")));
            return ExitCodes.Ok;
        });
    }

    private static Command Decide(CliContext context, string verb, string description)
    {
        var id = Id();
        var notes = new Option<string?>("--notes", "-n") { Description = "Comment for the proposer", HelpName = "TEXT" };
        return new Command(verb, description) { id, notes }.Acting(context, "admin", async call =>
        {
            var decided = await call.Api.PostAsync($"{Path(call.Value(id))}/{verb}", json =>
            {
                if (call.Value(notes) is { } text) json.WriteString("notes", text);
            }, null, call.Stop);
            return call.Printer.Answer(decided, $"{decided.Text("proposal_id")}: {decided.Text("state")}");
        });
    }

    // As it is, so that it can be kept as a file.
    private static void Print(Printer printer, string text)
    {
        foreach (var line in text.TrimEnd('\n').Split('\n')) printer.Line(line.TrimEnd('\r'));
    }

    private static Argument<string> Id() => new("PROPOSAL") { Description = "Proposal ID" };

    private static string Path(string id) => $"{Root}/{Uri.EscapeDataString(id)}";
}
