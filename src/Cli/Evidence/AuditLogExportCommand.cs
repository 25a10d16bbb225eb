using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>Implements <c>cavra evidence log</c>, which exports the audit log as CSV.</summary>
internal static class AuditLogExportCommand
{
    internal static Command Create(CliContext context)
    {
        var since = TimeArgumentParser.CreateOption(context, "--since", "Include entries at or after this time");
        var until = TimeArgumentParser.CreateOption(context, "--until", "Include entries before this time");
        var actor = CreateFilter("--actor", "NAME", "Include only this actor. A final * matches any ending.");
        var action = CreateFilter("--action", "ACTION", "Include only this action, such as `runbook.put` or `runbook.*`");
        var resource = CreateFilter("--object", "OBJECT", "Include only this object, such as `session:12` or `rb-backup*`");
        var text = CreateFilter("--search", "TEXT", "Include only entries that contain this text");
        var outcome = CreateFilter("--outcome", "ok|refused", "Include only entries with this outcome");
        outcome.AcceptOnlyFromAmong("ok", "refused");
        var output = new Option<FileInfo>("--output", "-o")
        {
            Description = "File to create. It must not already exist.",
            Required = true,
            HelpName = "FILE",
        };
        var command = new Command("log", "Export the audit log as CSV, newest first") { since, until, actor, action, resource, text, outcome, output };
        return command.WithRawApiHandler(context, "auditor", async call =>
        {
            var request = call.Client.Audit.Csv.GetPath(new()
            {
                Since = FormatTime(call.GetValue(since)),
                Until = FormatTime(call.GetValue(until)),
                Actor = call.GetValue(actor),
                Action = call.GetValue(action),
                Object = call.GetValue(resource),
                Text = call.GetValue(text),
                Outcome = call.GetValue(outcome),
            });
            call.Printer.PrintLine(await EvidenceDownloader.SaveToNewFileAsync(call, call.GetValue(output)!.ToString(), request, isZip: false));
            return ExitCodes.Ok;
        });
    }

    private static Option<string?> CreateFilter(string name, string helpName, string description) =>
        new(name) { Description = description, HelpName = helpName };

    private static string? FormatTime(DateTimeOffset? time) => time is { } value ? WireTimeFormatter.FormatTimestamp(value) : null;
}
