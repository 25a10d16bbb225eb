using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.Runbooks.Kubernetes;

namespace Cavra.Actors.Cli.Kubernetes.Typed;

/// <summary>Runs the commands of <c>cavra do</c> that move data between a cluster and a local file.</summary>
internal static class ClusterTransfer
{
    /// <summary>Returns the exit code, or null for any other command.</summary>
    /// <param name="isWatched">Whether the CLI waits for the run.</param>
    internal static async Task<int?> TryRunAsync(ApiCommandContext call, CommandOfHandRequest request, CommandSubmitter submitter, bool isWatched)
    {
        if (!KubeCommandPreparer.AppliesTo(request) || submitter.PausedRunId is not null)
            return null;

        var text = request.Command!.Trim();
        if (PodCopy.Parse(text) is { } copy)
            return await CopyAsync(call, copy, request, submitter, isWatched);
        if (!SecretReadFinder.PrintsValues(text))
            return null;
        if (isWatched && OutputRedirection.Parse(text) is { } redirection && KubeCall.FindAll(new(redirection.Command)).Count == 1)
            return await redirection.SaveSecretAsync(call, request, submitter);

        if (!call.Context.IsTerminal && !call.Printer.IsJson && KubeCall.ParsePlain(text) is not null)
            call.Printer.PrintStatus("a Secret's values are masked. To save them, quote the redirection too: 'COMMAND > FILE'");
        return null;
    }

    private static async Task<int> CopyAsync(
        ApiCommandContext call, PodCopy copy, CommandOfHandRequest request, CommandSubmitter submitter, bool isWatched)
    {
        var destination = copy.FindDestination(call);
        var upload = await copy.PrepareAsync(call, request, submitter);
        var run = await submitter.StartAsync(call, request);
        if (!isWatched)
        {
            if (destination is not null)
                call.Printer.PrintStatus($"to save the file afterwards: {CliExecutable.Name} cp --run {run.SessionId} PATH");
            return DoCommand.ReportDetached(call, run);
        }

        if (destination is not null)
            return await new FileDownloader(call).WatchAndFetchAsync(run, destination);

        var exitCode = await DoCommand.WatchCommandAsync(call, run, null);
        if (exitCode == ExitCodes.Ok)
            await upload!.ReleaseAsync(call);
        return exitCode;
    }
}
