using System.IO.Pipes;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Hosts.Copying;

/// <summary>Streams an upload from the server to the script on one host or in a pod, which discards a file that ends early.</summary>
internal sealed class UploadSender(CommandInvocation invocation, UploadedFile file, TimeProvider time)
{
    private const int SetPipeSize = 1031;
    private const int PipeBytes = 1024 * 1024;
    private readonly TransferReporter _reporter = new(invocation, time);
    private ICommandProcess? _process;
    private string? _problem;

    internal async Task<StepExecutionResult> RunAsync(
        Func<CommandInvocation, CancellationToken, Task<StepExecutionResult>> run, CancellationToken cancellationToken)
    {
        var result = await run(invocation with { Interact = Attach, CaptureOutput = SendWhenReadyAsync }, cancellationToken);
        if (result.Outcome == StepOutcome.Succeeded)
            return result with { StdoutTail = await _reporter.CompleteAsync(file.Sha256) };
        return _problem is not null && result.Reason == StepReason.ExitCode
            ? result with { Reason = StepReason.ExpectationFailed, Detail = _problem }
            : result;
    }

    private void Attach(ICommandProcess process, CancellationTokenSource deadline)
    {
        _process = process;
        // A larger pipe needs fewer context switches. If the kernel refuses it, the transfer is only slower.
        if (process.Input is PipeStream pipe)
            _ = LibC.Fcntl((int)pipe.SafePipeHandle.DangerousGetHandle(), SetPipeSize, PipeBytes);
    }

    private async Task SendWhenReadyAsync(Stream output)
    {
        // The shell reads its script ahead, and would swallow content that arrived before the script's first output.
        if (await output.ReadAsync(new byte[1], CancellationToken.None) == 0)
            return;
        using var ended = new CancellationTokenSource();
        var sending = SendAsync(_process!.Input!, ended.Token);
        await output.CopyToAsync(Stream.Null, CancellationToken.None);
        await ended.CancelAsync();
        await sending;
    }

    private static async Task WriteChunkAsync(Stream input, byte[] chunk, CancellationToken cancellationToken)
    {
        await input.WriteAsync(chunk, cancellationToken);
        ChunkBufferPool.Return(chunk);
    }

    private async Task SendAsync(Stream input, CancellationToken cancellationToken)
    {
        var writing = Task.CompletedTask;
        try
        {
            await foreach (var chunk in UploadReader.ReadChunksAsync(invocation.Step.CopyChunks!, file, cancellationToken))
            {
                await writing;
                writing = WriteChunkAsync(input, chunk, cancellationToken);
                await _reporter.AddAsync(chunk.Length);
            }
        }
        catch (OrchestratorClientException error)
        {
            _problem = $"the file was not written: {error.Message}";
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException or OperationCanceledException)
        {
            // The script has ended or was stopped, and its result has the cause.
        }
        finally
        {
            await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await input.DisposeAsync();
        }
    }
}
