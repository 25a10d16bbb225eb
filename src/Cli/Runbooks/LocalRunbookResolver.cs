using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Uses;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>
/// Resolves the runbooks that a file references, including unsaved ones, so that the CLI can assemble the runbook with the same code as the
/// server. Searches the files on the command line, then the server, then the file's directory.
/// </summary>
/// <param name="call">The API context, or null when offline.</param>
/// <param name="specifiedFiles">The files specified on the command line.</param>
/// <param name="readSiblingFiles">Returns the other runbook files in a file's directory.</param>
internal sealed class LocalRunbookResolver(
    ApiCommandContext? call, IReadOnlyList<RunbookFile> specifiedFiles, Func<RunbookFile, IReadOnlyList<RunbookFile>> readSiblingFiles)
    : IUsedRunbookResolver
{
    private readonly Dictionary<string, VersionedRunbook> _stored = new(StringComparer.Ordinal);
    private readonly Dictionary<string, RunbookFile> _files = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (VersionedRunbook? Runbook, string? Problem)> _loaded = new(StringComparer.Ordinal);
    private readonly List<string> _loadingStack = [];
    private HashSet<string>? _serverRunbookIds;
    private string _folder = "";

    /// <inheritdoc/>
    public IEnumerable<string> Ids => (_serverRunbookIds ?? []).Union(_files.Keys, StringComparer.Ordinal);

    /// <inheritdoc/>
    public string SearchedLocations => $": it was not found on the server, in the specified files or in {_folder}";

    /// <summary>
    /// The referenced files that were found in the directory but not specified on the command line. They must be saved together with the
    /// runbook.
    /// </summary>
    public IEnumerable<RunbookFile> DiscoveredFiles => _files.Values.Except(specifiedFiles);

    /// <summary>
    /// Locates the runbooks that a file references. Returns false if all of them are on the server, in which case the server can validate
    /// the file.
    /// </summary>
    internal async Task<bool> ResolveReferencesAsync(RunbookFile file)
    {
        _folder = Path.GetDirectoryName(file.Path) is { Length: > 0 } directory ? directory : "the same directory";
        var pending = new Queue<string>(file.GetUsedRunbookIds());
        if (pending.Count == 0) return false;
        _serverRunbookIds ??= call is null ? []
            : [.. (await call.Client.Runbooks.GetAllAsync(call.CancellationToken)).Items.Select(r => r.RunbookId)];
        var seen = new HashSet<string>(StringComparer.Ordinal);
        var needsLocalLoad = false;
        while (pending.TryDequeue(out var id))
        {
            if (!seen.Add(id)) continue;
            var localFile = specifiedFiles.FirstOrDefault(f => f.GetId() == id)
                ?? (_serverRunbookIds.Contains(id) ? null : readSiblingFiles(file).FirstOrDefault(f => f.GetId() == id));
            needsLocalLoad |= localFile is not null || !_serverRunbookIds.Contains(id);
            if (localFile is null) continue;
            _files[id] = localFile;
            foreach (var referencedId in localFile.GetUsedRunbookIds()) pending.Enqueue(referencedId);
        }

        foreach (var id in needsLocalLoad && call is not null ? seen.Where(id => _serverRunbookIds.Contains(id) && !_files.ContainsKey(id)) : [])
        {
            var stored = await call!.Client.Runbooks[id].GetAsync(call.CancellationToken);
            if (RunbookLoader.LoadStored(stored.Runbook.ToJsonString()).Runbook is { } runbook)
                _stored[id] = new(runbook, (int)stored.Version);
        }

        return needsLocalLoad;
    }

    /// <inheritdoc/>
    public VersionedRunbook? FindLatestVersion(string runbookId, out string? problem)
    {
        problem = null;
        if (!_files.TryGetValue(runbookId, out var file))
            return _stored.GetValueOrDefault(runbookId);
        if (!_loaded.TryGetValue(runbookId, out var result)) result = LoadLocalRunbook(runbookId, file);
        problem = result.Problem;
        return result.Runbook;
    }

    private (VersionedRunbook? Runbook, string? Problem) LoadLocalRunbook(string id, RunbookFile file)
    {
        if (_loadingStack.Contains(id))
            return (null, $"A runbook cannot include itself: {string.Join(" -> ", _loadingStack.SkipWhile(o => o != id).Append(id))}.");
        _loadingStack.Add(id);
        var loaded = file.LoadRunbook(this);
        _loadingStack.RemoveAt(_loadingStack.Count - 1);
        return _loaded[id] = loaded.Runbook is { } runbook
            ? (new(runbook, 1), null)
            : (null, $"{id} is invalid: {file.Path}:{loaded.Problems[0].Line}: {loaded.Problems[0].Message}");
    }
}
