using System.CommandLine;
using Cavra.Actors.Cli.Connection;

namespace Cavra.Actors.Cli.Investigations;

/// <summary>Implements <c>cavra runbook draft</c>, which generates a Markdown runbook from an investigation.</summary>
internal static class RunbookDraftCommand
{
    internal static Command Create(CliContext context)
    {
        var ticket = new Argument<string>("TICKET") { Description = "Ticket of the investigation" };
        var file = new Option<string?>("--out")
        {
            Description = "Output file, which must not exist (default: standard output)",
            HelpName = "FILE.md",
        };
        var command = new Command("draft", "Draft a Markdown runbook from an investigation's successful commands and comments") { ticket, file };
        return command.Acting(context, "operator", async call =>
        {
            var investigation = await InvestigationApi.Newest(call, call.Value(ticket));
            var page = await call.Api.BytesAsync(InvestigationApi.Path(investigation, "/draft"), call.Stop);
            if (call.Value(file) is not { } name)
            {
                foreach (var line in Encoding.UTF8.GetString(page).TrimEnd('\n').Split('\n')) call.Printer.Line(line);
                return ExitCodes.Ok;
            }

            // Never overwrite an existing file, which may be a draft that the user has edited.
            await using (var to = new FileStream(Path.GetFullPath(name, call.Context.CurrentDirectory), FileMode.CreateNew))
                await to.WriteAsync(page, call.Stop);
            call.Printer.Line(
                $"{name}: review the open points with `{call.Context.CommandName} runbook check {name}`, then save it with "
                    + $"`{call.Context.CommandName} runbook apply {name}`");
            return ExitCodes.Ok;
        });
    }
}
