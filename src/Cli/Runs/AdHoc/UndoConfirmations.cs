namespace Cavra.Actors.Cli.Runs.AdHoc;

/// <summary>Holds back the lines in which an undo confirms its diff. They matter only if something else has happened.</summary>
internal sealed class UndoConfirmations
{
    private const int MaxLines = 1000;
    private static readonly string[] Prefixes = ["restored /", "removed /", "kept the replaced version of /", "kept the overwritten version of /"];

    private readonly List<Action> _writes = [];
    private bool _isReleased;

    /// <summary>Returns false if the caller must write the line now.</summary>
    internal bool TryHold(string line, Action write)
    {
        var isConfirmation = Prefixes.Any(prefix => line.StartsWith(prefix, StringComparison.Ordinal))
            || line.Contains(": state restored (", StringComparison.Ordinal);
        if (!isConfirmation || _writes.Count == MaxLines)
            Release();
        if (!_isReleased)
            _writes.Add(write);
        return !_isReleased;
    }

    /// <summary>Writes the held lines, and holds no further ones.</summary>
    internal void Release()
    {
        _isReleased = true;
        _writes.ForEach(write => write());
        _writes.Clear();
    }
}
