using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>Warns someone who approves a run by its ID, without seeing the request, that a restore revived it.</summary>
internal static class RestoredRunWarner
{
    /// <exception cref="CliFailureException">The user was asked, and chose not to approve.</exception>
    internal static async Task WarnAsync(ApiCommandContext call, long runId)
    {
        if (await FindWarningAsync(call, runId) is not { } warning) return;
        call.Printer.PrintStatus("warning: " + warning);
        if (!call.IsInteractive) return;
        if (await TerminalPrompt.AskAsync(call.Context, "Approve anyway? [y]es or [n]o", call.CancellationToken) is not ("y" or "yes"))
            throw new CliFailureException("the request is still pending.");
    }

    private static async Task<string?> FindWarningAsync(ApiCommandContext call, long runId)
    {
        var page = await call.Client.Approvals.GetAsync(new() { SessionId = runId, Steps = false }, call.CancellationToken);
        return page.Items.Select(request => request.RestoreWarning).FirstOrDefault(warning => warning.Length > 0);
    }
}
