using System.Security.Cryptography;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Hosts.Commands;

/// <summary>Streams a step's files to its host. It wraps the host's standard output, from which it takes the request for each file.</summary>
internal sealed class StepFileSender(RunningCommand running, Stream output)
    : MarkedSectionStream(output, Encoding.ASCII.GetBytes(running.Launch.Marks!.FileRequest), "\n"u8.ToArray(), maxSectionBytes: 0)
{
    private readonly SemaphoreSlim _requests = new(0);

    /// <summary>Returns when all files are sent, or the host's script has ended.</summary>
    internal async Task SendAsync()
    {
        using var ended = new CancellationTokenSource();
        var sending = SendFilesAsync(running.Process.Input!, ended.Token);
        await Task.WhenAny(sending, running.Process.Completion);
        await ended.CancelAsync();
        await sending;
    }

    protected override void AddSection(byte[]? section) => _requests.Release();

    protected override void Dispose(bool disposing)
    {
        _requests.Dispose();
        base.Dispose(disposing);
    }

    private async Task SendFilesAsync(Stream input, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var requested in running.Launch.SentFiles)
            {
                await _requests.WaitAsync(cancellationToken);
                var file = running.Step.Files.FirstOrDefault(candidate => candidate.Input == requested) ?? throw new FileNotFoundException();
                await using var content = file.OpenContent();
                await content.CopyToAsync(input, cancellationToken);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ObjectDisposedException or OperationCanceledException
            or CryptographicException)
        {
            // The script discards a file that ends early, and its result has the cause.
            await input.DisposeAsync();
        }
    }
}
