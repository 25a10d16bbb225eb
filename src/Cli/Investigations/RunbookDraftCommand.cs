using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Investigations;

/// <summary>Implements <c>cavra runbook draft</c>, which generates a Markdown runbook from an investigation.</summary>
internal static class RunbookDraftCommand
{
    internal static Command Create(CliContext context)
    {
        var ticket = new Argument<string>("TICKET") { Description = "ID of the ticket that was investigated" };
        var file = new Option<string?>("--out")
        {
            Description = "File to create, which must not already exist. By default, the draft is written to standard output.",
            HelpName = "FILE.md",
        };
        var command = new Command(
            "draft",
            "Draft a Markdown runbook from an investigation\n"
                + "An investigation is a record of the ad hoc commands that you run to troubleshoot a ticket. The draft contains the commands "
                + "and the investigation's comments.") { ticket, file };
        return command.WithApiHandler(context, "operator", async call =>
        {
            var investigation = await InvestigationResolver.GetLatestForTicketAsync(call, call.GetValue(ticket));
            var markdown = await call.Client.Investigations[investigation.InvestigationId.ToText()].Draft.GetAsync(call.CancellationToken);
            if (call.GetValue(file) is not { } name)
            {
                foreach (var line in Encoding.UTF8.GetString(markdown).TrimEnd('\n').Split('\n')) call.Printer.PrintLine(line);
                return ExitCodes.Ok;
            }

            // Never overwrite an existing file, which may be a draft that the user has edited.
            await using (var stream = new FileStream(Path.GetFullPath(name, call.Context.CurrentDirectory), FileMode.CreateNew))
                await stream.WriteAsync(markdown, call.CancellationToken);
            call.Printer.PrintLine(
                $"{name}: run `{call.Context.CommandName} runbook check {ShellQuoting.Quote(name)}` to see what needs fixing, then save the runbook with "
                    + $"`{call.Context.CommandName} runbook apply {ShellQuoting.Quote(name)}`, or submit it for review with "
                    + $"`{call.Context.CommandName} runbook propose {ShellQuoting.Quote(name)} --reason TEXT`");
            return ExitCodes.Ok;
        });
    }
}
