namespace Cavra.Actors.Cli.Backups;

/// <summary>
/// Restored files that wait inside their target directory, which may be a mount point. Putting them in place takes only renames.
/// </summary>
internal sealed class StagedDirectory : IDisposable
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private readonly string _target;
    private readonly string _previous;

    internal StagedDirectory(string target, string stamp)
    {
        _target = target;
        _previous = Path.Combine(target, BackupLocations.PreviousPrefix + stamp);
        Root = Path.Combine(target, BackupLocations.StagingPrefix + stamp);
        if (Path.Exists(_previous)) throw new CliFailureException($"another restore has just used {target}. Try again.");
        Directory.CreateDirectory(target);
        // A restore that was killed leaves copies of the keys and of the dump, which may have filled the disk.
        foreach (var leftover in Directory.GetDirectories(target, BackupLocations.StagingPrefix + "*")) Directory.Delete(leftover, recursive: true);
        Directory.CreateDirectory(Root);
        // PostgreSQL's user must be able to reach an embedded database.
        File.SetUnixFileMode(Root, OwnerOnly | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
    }

    internal string Root { get; }

    /// <summary>Moves the staged entries into place. Returns the directory with the entries that were set aside, or null.</summary>
    /// <param name="obsoleteNames">Entries to set aside even if the backup has no replacement for them.</param>
    internal string? Commit(params string[] obsoleteNames)
    {
        var names = Directory.GetFileSystemEntries(Root).Select(path => Path.GetFileName(path)).ToList();
        foreach (var name in names.Union(obsoleteNames, StringComparer.Ordinal).Where(name => Path.Exists(Path.Combine(_target, name))))
        {
            Directory.CreateDirectory(_previous, OwnerOnly);
            Directory.Move(Path.Combine(_target, name), Path.Combine(_previous, name));
        }

        foreach (var name in names) Directory.Move(Path.Combine(Root, name), Path.Combine(_target, name));
        return Directory.Exists(_previous) ? _previous : null;
    }

    public void Dispose() => Directory.Delete(Root, recursive: true);
}
