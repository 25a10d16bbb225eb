using System.Collections.Concurrent;
using System.Diagnostics;

namespace Cavra.Actors.Bench.Features.Clients;

/// <summary>A running program that reads commands from its standard input.</summary>
internal sealed class PipedProgram : IAsyncDisposable
{
    private const int QuotedErrorLines = 10;
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(20);

    private readonly Process _process;
    private readonly ConcurrentQueue<string> _errors = new();
    private readonly TaskCompletionSource _refusal = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <param name="refusalPrefix">The start of an error line after which no answer will come, if the program has any.</param>
    internal PipedProgram(Process process, string? refusalPrefix = null)
    {
        _process = process;
        process.ErrorDataReceived += (_, line) =>
        {
            _errors.Enqueue(line.Data ?? "");
            if (refusalPrefix is not null && line.Data?.StartsWith(refusalPrefix, StringComparison.Ordinal) == true)
                _refusal.TrySetResult();
        };
        process.BeginErrorReadLine();
    }

    internal string RecentErrors => string.Join('\n', _errors.TakeLast(QuotedErrorLines));

    /// <summary>Sends lines, and returns the output up to and including the first line that starts with <paramref name="lastLine"/>.</summary>
    internal async Task<string> ExchangeAsync(string lines, string lastLine, CancellationToken cancellationToken)
    {
        var answer = ReadUntilAsync(lastLine, cancellationToken);
        await _process.StandardInput.WriteLineAsync(lines.AsMemory(), cancellationToken);
        await Task.WhenAny(answer, _refusal.Task);
        return answer.IsCompletedSuccessfully && await answer is { } output
            ? output
            : throw new InvalidOperationException($"the program did not answer: {RecentErrors}");
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            _process.StandardInput.Close();
            await _process.WaitForExitAsync().WaitAsync(ExitTimeout);
        }
        catch (Exception error) when (error is TimeoutException or IOException)
        {
            _process.Kill(entireProcessTree: true);
        }

        _process.Dispose();
    }

    private async Task<string?> ReadUntilAsync(string lastLine, CancellationToken cancellationToken)
    {
        var output = new StringBuilder();
        while (await _process.StandardOutput.ReadLineAsync(cancellationToken) is { } line)
        {
            output.AppendLine(line);
            if (line.StartsWith(lastLine, StringComparison.Ordinal))
                return output.ToString();
        }

        return null;
    }
}
