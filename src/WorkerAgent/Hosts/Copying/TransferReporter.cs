using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Execution.Keeping;

namespace Cavra.Actors.WorkerAgent.Hosts.Copying;

/// <summary>Writes the progress of a long transfer, and the size and hash of a finished one, to the step's output.</summary>
internal sealed class TransferReporter(CommandInvocation invocation, TimeProvider time)
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(5);
    private long _reportedAt = time.GetTimestamp();

    internal long Bytes { get; private set; }

    internal async Task AddAsync(int bytes)
    {
        Bytes += bytes;
        if (time.GetElapsedTime(_reportedAt) < ProgressInterval)
            return;
        _reportedAt = time.GetTimestamp();
        var source = invocation.Host?.Name ?? invocation.Step.Planned!.Copy!.Pod ?? "output";
        await invocation.Pump.WriteStatusAsync($"{source}: {ArtifactUploader.FormatSize(Bytes)} transferred\n");
    }

    /// <summary>Returns the text that was written.</summary>
    /// <remarks>The size and the hash of a short Secret would let a reader of the output guess it.</remarks>
    internal Task<string> CompleteAsync(string sha256) => invocation.WriteOutputAsync(invocation.Step.Kube is { Cluster.ReadsSecrets: true }
        ? "the output is stored for the requester\n"
        : FormattableString.Invariant($"{Bytes} bytes, SHA-256 {sha256}, {invocation.Step.Planned!.Copy!.Path}\n"));
}
