using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>Prints the piped text and the named documents of a typed command, which the request itself does not contain.</summary>
internal static class CommandDocumentPrinter
{
    internal static async Task PrintAsync(ApiCommandContext call, ApprovalItem approval)
    {
        var hasFiles = approval.Steps.Any(step => step.Files.Count > 0 || step.Fields.Any(field => field.Name == "local files"));
        if (approval.RunbookId != Actors.Runbooks.AdHocCommand.RunbookId || !hasFiles)
            return;

        var printer = call.Printer;
        try
        {
            var path = $"{call.Client.Executions[approval.SessionId].Path}/documents";
            var answer = await call.Api.SendAsync<ApiValue>(new(HttpMethod.Get, path), call.CancellationToken);
            foreach (var document in answer["documents"].Items)
            {
                printer.PrintLine($"  reads {document["name"].Text}:");
                if (document["text"].Text is { Length: > 0 } text) printer.PrintIndented(text.TrimEnd('\n'));
                if (document["note"].Text is { Length: > 0 } note) printer.PrintWrapped($"warning: {note}", "    ");
            }
        }
        catch (CliFailureException error)
        {
            printer.PrintWrapped($"input and documents are not shown: {error.Message}", "  ");
        }
    }
}
