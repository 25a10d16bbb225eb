using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Proposals;

/// <summary>Creates the commands that all kinds of proposals share: <c>list</c>, <c>show</c>, <c>accept</c> and <c>decline</c>.</summary>
/// <param name="basePath">The API path of the proposals.</param>
/// <param name="readerRole">The role that is needed to list and show proposals.</param>
internal sealed class ProposalCommandBuilder(CliContext context, string basePath, string readerRole)
{
    /// <param name="kind">The kind of proposal as it appears in messages, such as <c>policy</c>.</param>
    internal Command CreateListCommand(string kind, params JsonTableColumn[] columns)
    {
        var allOption = new Option<bool>("--all", "-a") { Description = "Include accepted and declined proposals" };
        return new Command("list", $"List {kind} proposals") { allOption }.WithApiHandler(context, readerRole, async call =>
        {
            var page = await call.Api.GetAsync($"{basePath}?limit=200{(call.GetValue(allOption) ? "" : "&state=open")}", call.CancellationToken);
            return call.Printer.PrintPage(page, $"no pending {kind} proposals", columns);
        });
    }

    /// <param name="headingField">The field to print before the proposer and the reason.</param>
    /// <param name="formatBody">Returns the text to print to standard output.</param>
    /// <param name="printFooter">Prints more details after the text.</param>
    internal Command CreateShowCommand(
        string description, string headingField, Func<ApiCommandContext, JsonElement, string> formatBody, Option? option = null,
        Func<ApiCommandContext, JsonElement, Task>? printFooter = null)
    {
        var idArgument = CreateIdArgument();
        var command = new Command("show", description) { idArgument };
        if (option is not null) command.Add(option);
        return command.WithApiHandler(context, readerRole, async call =>
        {
            var proposal = await call.Api.GetAsync(GetProposalPath(call.GetValue(idArgument)), call.CancellationToken);
            if (call.Printer.TryPrintJson(proposal)) return ExitCodes.Ok;
            call.Printer.PrintStatus(
                $"{proposal.GetText(headingField)}, proposed by {proposal.GetText("proposed_by")}: {proposal.GetText("reason")}");
            call.Printer.WriteLines(formatBody(call, proposal));
            if (printFooter is not null) await printFooter(call, proposal);
            return ExitCodes.Ok;
        });
    }

    /// <param name="resultFields">The fields of the decided proposal to print after its ID.</param>
    internal Command CreateDecisionCommand(string verb, string description, params string[] resultFields)
    {
        var idArgument = CreateIdArgument();
        var notesOption = new Option<string?>("--notes", "-n") { Description = "Comment for the author of the proposal", HelpName = "TEXT" };
        return new Command(verb, description) { idArgument, notesOption }.WithApiHandler(context, "admin", async call =>
        {
            var decided = await call.Api.PostAsync($"{GetProposalPath(call.GetValue(idArgument))}/{verb}", json =>
            {
                if (call.GetValue(notesOption) is { } text) json.WriteString("notes", text);
            }, null, call.CancellationToken);
            var result = string.Join(' ', resultFields.Select(field => decided.GetText(field)));
            return call.Printer.PrintResponse(decided, $"{decided.GetText("proposal_id")}: {result}");
        });
    }

    private static Argument<string> CreateIdArgument() => new("PROPOSAL") { Description = "Proposal ID" };

    private string GetProposalPath(string id) => $"{basePath}/{Uri.EscapeDataString(id)}";
}
