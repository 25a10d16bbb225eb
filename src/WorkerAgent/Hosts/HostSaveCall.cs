using System.Buffers;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Hosts.Connections;

namespace Cavra.Actors.WorkerAgent.Hosts;

/// <summary>
/// One call of the host's script that saves, waits while the step's command runs on the same connection, and then records. It avoids starting
/// a login shell and sudo again.
/// </summary>
internal sealed class HostSaveCall(StepCommandRunner commands, CommandInvocation call) : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly ArrayBufferWriter<byte> _output = new();
    private readonly TaskCompletionSource<HostReport> _saved = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private RemoteCommandProcess? _process;
    private CancellationTokenSource? _deadline;
    private Task<HostReport>? _completion;

    internal async Task<HostReport> SaveAsync(CancellationToken cancellationToken)
    {
        // Only saving can be canceled, because the changes of a stopped command must still be recorded.
        await using var registration = cancellationToken.Register(_stop.Cancel);
        _completion = RunAsync();
        return await await Task.WhenAny(_saved.Task, _completion);
    }

    /// <summary>Returns null if the call failed or ended early, as on a host that allows only one session per connection.</summary>
    internal async Task<HostReport?> TryRecordAsync(string outcome)
    {
        try
        {
            _deadline!.CancelAfter(call.Step.Timeout);
            await _process!.Input!.WriteAsync(Encoding.ASCII.GetBytes(outcome + "\n"));
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException)
        {
            return null;
        }

        return await _completion! is { HasFailed: false } report ? report : null;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await (_completion ?? Task.CompletedTask);
        _stop.Dispose();
    }

    private async Task<HostReport> RunAsync() =>
        TakeReport(await commands.RunAsync(call with { Interact = Attach, CaptureOutput = ReadOutputAsync }, _stop.Token));

    private void Attach(ICommandProcess process, CancellationTokenSource deadline)
    {
        _process = (RemoteCommandProcess)process;
        _deadline = deadline;
    }

    private async Task ReadOutputAsync(Stream source)
    {
        while (_output.WrittenCount < HostScriptClient.MaxReportBytes && await source.ReadAsync(_output.GetMemory()) is var count and > 0)
        {
            _output.Advance(count);
            if (_saved.Task.IsCompleted || !_output.WrittenSpan.EndsWith("\nend\n"u8))
                continue;
            _deadline!.CancelAfter(Timeout.InfiniteTimeSpan);
            if (_deadline.IsCancellationRequested)
                continue;
            _process!.ShareConnection();
            _saved.SetResult(TakeReport(new() { Outcome = StepOutcome.Succeeded }));
        }

        await source.CopyToAsync(Stream.Null);
    }

    private HostReport TakeReport(StepExecutionResult result)
    {
        var text = Encoding.UTF8.GetString(_output.WrittenSpan);
        _output.ResetWrittenCount();
        return new(text, result);
    }
}
