using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Kubernetes.Pods;

namespace Cavra.Actors.WorkerAgent.Hosts.Copying;

/// <summary>
/// Streams a file of a host or pod, or the output of a command, to the server. The content reaches neither the step's output nor the worker's disk.
/// </summary>
internal sealed class DownloadReceiver(CommandInvocation invocation, TimeProvider time)
{
    private readonly TransferReporter _reporter = new(invocation, time);
    private string? _problem;
    private long? _announcedSize;

    internal async Task<StepExecutionResult> RunAsync(
        Func<CommandInvocation, CancellationToken, Task<StepExecutionResult>> run, CancellationToken cancellationToken)
    {
        if (invocation.Step.Planned is { AllHosts.Length: > 1 })
            return StepExecutionResult.CreateNotRun(StepReason.ExpectationFailed, "a download needs exactly one host");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using var writer = new DownloadWriter(invocation.Step.CopyChunks!, _reporter);
        var result = await run(invocation with { CaptureOutput = output => ReceiveAsync(output, writer, stop) }, stop.Token);
        // The exit code travels on the other stream, and can arrive although the connection is lost before the last content.
        if (result.IsOutputCut)
            _problem ??= "the transfer was interrupted";
        // A log can grow while it is copied.
        if (result.Outcome == StepOutcome.Succeeded && IsFromPod && !(_reporter.Bytes >= _announcedSize))
            _problem ??= "the transfer was interrupted, or the file has shrunk";

        try
        {
            if (_problem is null && result.Outcome == StepOutcome.Succeeded)
                return result with { StdoutTail = await _reporter.CompleteAsync(await writer.CompleteAsync(stop.Token)) };
        }
        catch (Exception error) when (error is OrchestratorClientException or OperationCanceledException)
        {
            _problem = Describe(error);
        }

        if (_problem is not null)
        {
            var reason = cancellationToken.IsCancellationRequested ? StepReason.Cancelled : StepReason.ExpectationFailed;
            return result with { Outcome = StepOutcome.Failed, Reason = reason, ExitCode = null, Detail = _problem };
        }

        return result;
    }

    private static string Describe(Exception error) => $"the file was not downloaded: {error.Message}";

    private bool IsFromPod => invocation.Step.Planned!.Copy!.Pod is not null;

    private async Task ReceiveAsync(Stream output, DownloadWriter writer, CancellationTokenSource stop)
    {
        try
        {
            if (IsFromPod && (_announcedSize = await PodCopyScript.ReadSizeAsync(output, stop.Token)) > FileCopy.MaxBytes)
                throw new OrchestratorClientException(ApiError.FileTooLarge, "it is larger than 1 GiB. Compress or split it");

            await writer.CopyFromAsync(output, stop.Token);
            await writer.FlushAsync(stop.Token);
        }
        catch (Exception error) when (error is OrchestratorClientException or OperationCanceledException)
        {
            _problem = Describe(error);
            await stop.CancelAsync();
            await output.CopyToAsync(Stream.Null, CancellationToken.None);
        }
    }
}
