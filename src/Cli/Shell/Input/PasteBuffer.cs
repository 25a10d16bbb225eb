using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Shell.Input;

/// <summary>Holds the keys that arrived with a line, so that they can be discarded, and cannot answer a question or reach an editor.</summary>
internal sealed class PasteBuffer
{
    private const int MaxKeys = 4 * 1024 * 1024;

    // A terminal delivers a long paste in pieces.
    private static readonly TimeSpan PieceInterval = TimeSpan.FromMilliseconds(50);

    private readonly Queue<ConsoleKeyInfo> _keys = new();

    internal bool HasKeys => _keys.Count > 0 || Keyboard.HasKey;

    internal ConsoleKeyInfo ReadKey() => _keys.TryDequeue(out var key) ? key : Keyboard.ReadKey();

    internal async Task CollectAsync(CliContext context)
    {
        while (Keyboard.HasKey)
        {
            context.CancellationToken.ThrowIfCancellationRequested();
            if (_keys.Count == MaxKeys)
                throw new CliFailureException("the pasted text is too long. Upload a file with :put.");
            _keys.Enqueue(Keyboard.ReadKey());
            if (!Keyboard.HasKey)
                await Task.Delay(PieceInterval, context.Time, context.CancellationToken);
        }
    }

    /// <summary>Returns whether any text was discarded.</summary>
    internal bool Clear()
    {
        var hasText = _keys.Any(key => !char.IsWhiteSpace(key.KeyChar));
        _keys.Clear();
        return hasText;
    }
}
