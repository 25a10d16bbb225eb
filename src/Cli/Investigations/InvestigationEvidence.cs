using Cavra.Actors.Cli.Connection;

namespace Cavra.Actors.Cli.Investigations;

/// <summary>Downloads an investigation's evidence as one signed file that contains the bundles of all its commands.</summary>
internal static class InvestigationEvidence
{
    internal static async Task<int> Save(ApiCall call, string ticket, string file)
    {
        var investigation = await InvestigationApi.Newest(call, ticket);
        var path = Path.GetFullPath(file, call.Context.CurrentDirectory);
        await call.Api.CopyAsync(InvestigationApi.Path(investigation, "/evidence"), () => File.Create(path), call.Stop);
        call.Printer.Line($"saved the evidence for {ticket} to {file}; verify it with: {call.Context.CommandName} evidence verify {file}");
        return ExitCodes.Ok;
    }
}
