using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Evidence;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Investigations;

/// <summary>Downloads an investigation's evidence as one signed file that contains the bundles of all its commands.</summary>
internal static class InvestigationEvidenceDownloader
{
    internal static async Task<int> SaveEvidenceAsync(ApiCommandContext call, string ticket, string file)
    {
        var investigation = await InvestigationResolver.GetLatestForTicketAsync(call, ticket);
        await EvidenceDownloader.SaveOrOverwriteAsync(call, file, call.Client.Investigations[investigation.InvestigationId.ToText()].Evidence.Path);
        call.Printer.PrintLine($"saved the evidence for {ticket} to {file}; verify it with: {call.Context.CommandName} evidence verify {ShellQuoting.Quote(file)}");
        return ExitCodes.Ok;
    }
}
