using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary><c>cavra runbook proposal ...</c>: runbooks that operators and AI agents suggest.</summary>
internal static class ProposalCommands
{
    private const string Root = "/api/v1/runbook-proposals";

    internal static Command Create(CliContext context) => new("proposal", "Review runbooks proposed by operators and AI agents")
    {
        List(context),
        Show(context),
        Decide(context, "accept", "Accept a proposal and save it as the runbook's latest version"),
        Decide(context, "decline", "Decline a runbook proposal"),
    };

    private static Command List(CliContext context)
    {
        var all = new Option<bool>("--all", "-a") { Description = "Include accepted and declined proposals" };
        return new Command("list", "List runbook proposals") { all }.Acting(context, "viewer", async call =>
        {
            var page = await call.Api.GetAsync($"{Root}?limit=200{(call.Value(all) ? "" : "&state=open")}", call.Stop);
            return call.Printer.Page(
                page,
                "no pending runbook proposals",
                new Column("PROPOSAL", "proposal_id"),
                new Column("RUNBOOK", "runbook_id"),
                new Column("STATE", "state"),
                new Column("BY", "proposed_by"),
                new Column("AT", proposal => proposal.Time("proposed_at")),
                new Column("REASON", "reason"));
        });
    }

    private static Command Show(CliContext context)
    {
        var id = Id();
        return new Command("show", "Show the source of a proposed runbook") { id }.Acting(context, "viewer", async call =>
        {
            var proposal = await call.Api.GetAsync(Path(call.Value(id)), call.Stop);
            if (call.Printer.WroteJson(proposal)) return ExitCodes.Ok;
            call.Printer.Remark($"{proposal.Text("runbook_id")}, proposed by {proposal.Text("proposed_by")}: {proposal.Text("reason")}");
            foreach (var line in proposal.Text("source").TrimEnd('\n').Split('\n')) call.Printer.Line(line.TrimEnd('\r'));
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
            return call.Printer.Answer(decided, $"{decided.Text("proposal_id")}: {decided.Text("runbook_id")} {decided.Text("state")}");
        });
    }

    private static Argument<string> Id() => new("PROPOSAL") { Description = "Proposal ID" };

    private static string Path(string id) => $"{Root}/{Uri.EscapeDataString(id)}";
}
