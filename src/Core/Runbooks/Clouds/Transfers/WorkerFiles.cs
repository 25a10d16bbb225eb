using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Clouds.Transfers;

/// <summary>Records what a script has put on the worker so far, to tell whether a path has content of its author's.</summary>
internal sealed class WorkerFiles(SentFolder? folder)
{
    private readonly HashSet<Entry> _writes = [];
    private readonly HashSet<string> _created = new(StringComparer.Ordinal);
    private readonly HashSet<string> _removed = new(StringComparer.Ordinal);

    // An unknown program can fill any directory of the folder that it was sent with.
    private bool _hasBuilt;

    /// <summary>The words whose files a transfer has read, as the script spells them.</summary>
    public HashSet<string> UsedWords { get; } = new(StringComparer.Ordinal);

    public void AddDirectory(string path) => _created.Add(path);

    /// <param name="isTree">Whether it is a whole directory. One more file does not make a directory the one that its author means.</param>
    public void AddWrite(string path, string word, bool isTree) => _writes.Add(new(path, word, isTree));

    public void AddBuild() => _hasBuilt = true;

    public void Remove(string path)
    {
        _writes.RemoveWhere(write => WorkerPath.IsWithin(write.Path, path));
        _removed.Add(path);
        _hasBuilt = false;
    }

    /// <summary>A path that the folder lacks makes a transfer fail, unless the script has created it.</summary>
    public bool IsSent(string path)
    {
        if (path.StartsWith(InputFile.Folder + "/", StringComparison.Ordinal))
            return true;
        return folder is not null && StepFolder.IsInCopy(path) && !_removed.Any(removed => WorkerPath.IsWithin(path, removed))
            && (!IsCreated(path) || folder.Contains(path));
    }

    public bool IsInUnknownDirectory(string path) => path.StartsWith(WorkerPath.Unknown, StringComparison.Ordinal) && !IsCreated(path);

    /// <summary>Returns whether the script has written the path, and remembers the words that did.</summary>
    public bool TryUseWritten(string path)
    {
        var isOwn = WorkerPath.IsCreatable(path) || IsCreated(path);
        var writes = _writes.Where(write => write.IsTree ? IsFilledBy(write.Path) : isOwn && WorkerPath.IsWithin(write.Path, path)).ToList();
        UsedWords.UnionWith(writes.Select(write => write.Word));
        return writes.Count > 0 || (_hasBuilt && folder is not null && StepFolder.IsInCopy(path) && WorkerPath.IsCreatable(path));

        // A directory that the script creates within a copied tree can still be empty.
        bool IsFilledBy(string tree) =>
            tree == path || (WorkerPath.IsWithin(tree, path) ? isOwn : WorkerPath.IsWithin(path, tree) && !IsCreated(path));
    }

    private bool IsCreated(string path) => _created.Contains(path)
        || (WorkerPath.IsCreatable(path) && _created.Any(created => WorkerPath.IsWithin(created, path)));

    private sealed record Entry(string Path, string Word, bool IsTree);
}
