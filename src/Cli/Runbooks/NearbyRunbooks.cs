using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Uses;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>
/// Resolves the runbooks that a file references, including unsaved ones, so that the CLI can assemble the runbook with the same code as the
/// server. Searches the files on the command line, then the server, then the file's directory.
/// </summary>
/// <param name="call">The API context, or null when offline.</param>
/// <param name="given">The files specified on the command line.</param>
/// <param name="folder">Returns the other runbook files in a file's directory.</param>
internal sealed class NearbyRunbooks(ApiCall? call, IReadOnlyList<RunbookFile> given, Func<RunbookFile, IReadOnlyList<RunbookFile>> folder)
    : IUsableRunbooks
{
    private readonly Dictionary<string, UsableRunbook> _stored = new(StringComparer.Ordinal);
    private readonly Dictionary<string, RunbookFile> _files = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (UsableRunbook? Runbook, string? Problem)> _read = new(StringComparer.Ordinal);
    private readonly List<string> _open = [];
    private HashSet<string>? _catalog;
    private string _folder = "";

    /// <inheritdoc/>
    public IEnumerable<string> Ids => (_catalog ?? []).Union(_files.Keys, StringComparer.Ordinal);

    /// <inheritdoc/>
    public string Places => $": it was not found on the server, in the specified files or in {_folder}";

    /// <summary>
    /// The referenced files that were found in the directory but not specified on the command line. They must be saved together with the
    /// runbook.
    /// </summary>
    public IEnumerable<RunbookFile> NotGiven => _files.Values.Except(given);

    /// <summary>
    /// Locates the runbooks that a file references. Returns false if all of them are on the server, in which case the server can validate
    /// the file.
    /// </summary>
    internal async Task<bool> FindUsed(RunbookFile file)
    {
        _folder = Path.GetDirectoryName(file.Path) is { Length: > 0 } named ? named : "the same directory";
        var wanted = new Queue<string>(file.Uses());
        if (wanted.Count == 0) return false;
        _catalog ??= call is null ? []
            : [.. (await WholeList.Read(call, "/api/v1/runbooks?limit=200")).Items("items").Select(r => r.Text("runbook_id"))];
        var (seen, isNearby) = (new HashSet<string>(StringComparer.Ordinal), false);
        while (wanted.TryDequeue(out var id))
        {
            if (!seen.Add(id)) continue;
            var nearby = given.FirstOrDefault(f => f.OwnId() == id)
                ?? (_catalog.Contains(id) ? null : folder(file).FirstOrDefault(f => f.OwnId() == id));
            isNearby |= nearby is not null || !_catalog.Contains(id);
            if (nearby is null) continue;
            _files[id] = nearby;
            foreach (var used in nearby.Uses()) wanted.Enqueue(used);
        }

        foreach (var id in isNearby && call is not null ? seen.Where(id => _catalog.Contains(id) && !_files.ContainsKey(id)) : [])
        {
            var stored = await call!.Api.GetAsync("/api/v1/runbooks/" + Uri.EscapeDataString(id), call.Stop);
            if (RunbookLoader.LoadStored(stored.GetProperty("runbook").GetRawText()).Runbook is { } runbook)
                _stored[id] = new(runbook, stored.GetProperty("version").GetInt32());
        }

        return isNearby;
    }

    /// <inheritdoc/>
    public UsableRunbook? Find(string runbookId, out string? problem)
    {
        problem = null;
        if (!_files.TryGetValue(runbookId, out var file)) return _stored.GetValueOrDefault(runbookId);
        if (!_read.TryGetValue(runbookId, out var read)) read = Read(runbookId, file);
        problem = read.Problem;
        return read.Runbook;
    }

    private (UsableRunbook? Runbook, string? Problem) Read(string id, RunbookFile file)
    {
        if (_open.Contains(id)) return (null, $"A runbook cannot use itself: {string.Join(" -> ", _open.SkipWhile(o => o != id).Append(id))}.");
        _open.Add(id);
        var loaded = file.Load(this);
        _open.RemoveAt(_open.Count - 1);
        return _read[id] = loaded.Runbook is { } runbook
            ? (new(runbook, 1), null)
            : (null, $"{id} is invalid: {file.Path}:{loaded.Problems[0].Line}: {loaded.Problems[0].Message}");
    }
}
