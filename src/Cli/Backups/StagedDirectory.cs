namespace Cavra.Actors.Cli.Backups;

/// <summary>
/// Restored files that wait inside their target directory, which may be a mount point. Putting them in place takes only renames, which can
/// be undone.
/// </summary>
internal sealed class StagedDirectory : IDisposable
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private readonly string _target;
    private readonly string _previous;
    private readonly string[] _obsoleteNames;
    private readonly Stack<(string From, string To)> _renames = new();

    /// <param name="obsoleteNames">Entries to set aside even if the backup has no replacement for them.</param>
    internal StagedDirectory(string target, string stamp, params string[] obsoleteNames)
    {
        _target = target;
        _obsoleteNames = obsoleteNames;
        _previous = Path.Combine(target, BackupLocations.PreviousPrefix + stamp);
        Root = Path.Combine(target, BackupLocations.StagingPrefix + stamp);
        if (Path.Exists(_previous)) throw CliFailureException.WithCode("restore_busy", $"another restore has just used {target}. Try again.");
        Directory.CreateDirectory(target);
        // A restore that was killed leaves copies of the keys and of the dump, which may have filled the disk.
        foreach (var leftover in Directory.GetDirectories(target, BackupLocations.StagingPrefix + "*")) Directory.Delete(leftover, recursive: true);
        Directory.CreateDirectory(Root);
        // PostgreSQL's user must be able to reach an embedded database.
        File.SetUnixFileMode(Root, OwnerOnly | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
    }

    internal string Root { get; }

    /// <summary>The directory with the entries that were set aside, or null if there are none.</summary>
    internal string? PreviousDirectory => Directory.Exists(_previous) ? _previous : null;

    /// <summary>Moves the staged entries into place. After a failure, call <see cref="Undo"/>.</summary>
    internal void Commit()
    {
        var names = Directory.GetFileSystemEntries(Root).Select(path => Path.GetFileName(path))
            .Where(name => !name.StartsWith(BackupLocations.StagingPrefix, StringComparison.Ordinal)).ToList();
        foreach (var name in names.Union(_obsoleteNames, StringComparer.Ordinal).Where(name => Path.Exists(Path.Combine(_target, name))))
        {
            Directory.CreateDirectory(_previous, OwnerOnly);
            Rename(Path.Combine(_target, name), Path.Combine(_previous, name));
        }

        foreach (var name in names) Rename(Path.Combine(Root, name), Path.Combine(_target, name));
    }

    /// <summary>Reverses the renames of <see cref="Commit"/>.</summary>
    internal void Undo()
    {
        try
        {
            while (_renames.TryPop(out var rename)) Directory.Move(rename.To, rename.From);
            if (Directory.Exists(_previous)) Directory.Delete(_previous);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw CliFailureException.WithCode("restore_incomplete",
                $"the restore failed, and the previous files cannot be put back: {error.Message} Move them from {_previous} to {_target}, "
                    + "or restore again with --replace.");
        }
    }

    public void Dispose() => Directory.Delete(Root, recursive: true);

    private void Rename(string from, string to)
    {
        Directory.Move(from, to);
        _renames.Push((from, to));
    }
}
