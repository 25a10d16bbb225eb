using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Proposals;

/// <summary>Creates the commands that all kinds of proposals share: <c>list</c>, <c>show</c>, <c>accept</c> and <c>decline</c>.</summary>
/// <param name="root">The API path of the proposals.</param>
/// <param name="readerRole">The role that is needed to list and show proposals.</param>
internal sealed class ProposalCommandBuilder(CliContext context, string root, string readerRole)
{
    /// <param name="kind">The kind of proposal as it appears in messages, such as <c>policy</c>.</param>
    internal Command CreateList(string kind, params Column[] columns)
    {
        var all = new Option<bool>("--all", "-a") { Description = "Include accepted and declined proposals" };
        return new Command("list", $"List {kind} proposals") { all }.Acting(context, readerRole, async call =>
        {
            var page = await call.Api.GetAsync($"{root}?limit=200{(call.Value(all) ? "" : "&state=open")}", call.Stop);
            return call.Printer.Page(page, $"no pending {kind} proposals", columns);
        });
    }

    /// <param name="headingField">The field to print before the proposer and the reason.</param>
    /// <param name="formatBody">Returns the text to print to standard output.</param>
    internal Command CreateShow(string description, string headingField, Func<ApiCall, JsonElement, string> formatBody, Option? option = null)
    {
        var id = CreateIdArgument();
        var command = new Command("show", description) { id };
        if (option is not null) command.Add(option);
        return command.Acting(context, readerRole, async call =>
        {
            var proposal = await call.Api.GetAsync(GetPath(call.Value(id)), call.Stop);
            if (call.Printer.WroteJson(proposal)) return ExitCodes.Ok;
            call.Printer.Remark($"{proposal.Text(headingField)}, proposed by {proposal.Text("proposed_by")}: {proposal.Text("reason")}");
            call.Printer.WriteLines(formatBody(call, proposal));
            return ExitCodes.Ok;
        });
    }

    /// <param name="resultFields">The fields of the decided proposal to print after its ID.</param>
    internal Command CreateDecision(string verb, string description, params string[] resultFields)
    {
        var id = CreateIdArgument();
        var notes = new Option<string?>("--notes", "-n") { Description = "Comment for the proposer", HelpName = "TEXT" };
        return new Command(verb, description) { id, notes }.Acting(context, "admin", async call =>
        {
            var decided = await call.Api.PostAsync($"{GetPath(call.Value(id))}/{verb}", json =>
            {
                if (call.Value(notes) is { } text) json.WriteString("notes", text);
            }, null, call.Stop);
            var result = string.Join(' ', resultFields.Select(field => decided.Text(field)));
            return call.Printer.Answer(decided, $"{decided.Text("proposal_id")}: {result}");
        });
    }

    private static Argument<string> CreateIdArgument() => new("PROPOSAL") { Description = "Proposal ID" };

    private string GetPath(string id) => $"{root}/{Uri.EscapeDataString(id)}";
}
