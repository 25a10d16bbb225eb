using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Runs.Watching;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Kubernetes;

/// <summary>Lets a worker's kubectl say whether it supports the version of a new cluster.</summary>
internal static class VersionSkewChecker
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    /// <summary>The check is a run, so it needs the operator role, a worker and a policy that lets reads run.</summary>
    internal static async Task WarnAsync(ApiCommandContext call, string cluster)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(call.CancellationToken);
        deadline.CancelAfter(Timeout);
        try
        {
            if (await TryCheckAsync(call with { CancellationToken = deadline.Token }, cluster))
                return;
        }
        catch (Exception error) when (error is CliFailureException or OperationCanceledException && !call.CancellationToken.IsCancellationRequested)
        {
            // The cluster is stored, and `cavra kube check` explains any problem.
        }

        call.Printer.PrintStatus("that check also shows whether the worker's kubectl supports the cluster's version");
    }

    private static async Task<bool> TryCheckAsync(ApiCommandContext call, string cluster)
    {
        var preview = await new CommandSubmitter(null, null).PreviewAsync(call, new() { Command = "kubectl version", Cluster = cluster });
        if (!preview.Startable || !preview.Steps.All(step => step.Gate.Automatic))
            return false;

        var session = await call.Client.KubeClusters[cluster].Check.PostAsync(new KubernetesClusterCheck(), call.CancellationToken);
        await using var errors = new ErrorCollector();
        await new SessionEventWatcher(call, new WatchedSession(session, 0), errors, stopWhenPaused: true) { ShouldReloadCompletedRun = false }
            .WatchAsync();
        if (Array.Find(errors.Text.ToString().Split('\n'), line => line.Contains("version skew", StringComparison.Ordinal)) is { } warning)
            call.Printer.PrintAlert($"the worker's kubectl may not work with {cluster}. {warning}", isStatus: true);
        return true;
    }

    private sealed class ErrorCollector : SessionWatchView
    {
        internal StringBuilder Text { get; } = new();

        internal override void PrintStatus(string text)
        {
        }

        internal override void PrintEvent(SessionEvent envelope)
        {
            if (envelope is { Event: "execution.step.output", Payload: { ChunkType: "stderr" } chunk })
                Text.Append(chunk.Data);
        }
    }
}
