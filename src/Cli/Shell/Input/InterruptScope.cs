namespace Cavra.Actors.Cli.Shell.Input;

/// <summary>While it exists, Ctrl-C on a terminal cancels <see cref="Token"/> instead of ending the shell.</summary>
internal sealed class InterruptScope : IDisposable
{
    private readonly CancellationTokenSource _source;

    internal InterruptScope(CliContext context)
    {
        _source = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken);
        if (context.CanPrompt)
            ShutdownSignalHandler.InterruptHandler = Interrupt;
    }

    internal CancellationToken Token => _source.Token;

    public void Dispose() => _source.Dispose();

    private void Interrupt()
    {
        try
        {
            _ = _source.CancelAsync();
        }
        catch (ObjectDisposedException)
        {
            // Between two lines, there is nothing to interrupt.
        }
    }
}
