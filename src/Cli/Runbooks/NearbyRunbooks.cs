using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Uses;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>
/// What a file may use before anybody has stored it: the files given with it, then what is stored, then the files in its folder. The runbook is put
/// together here then, by the same code as on the server.
/// </summary>
/// <param name="call">The command's call; null when there is no API, and so nothing stored.</param>
/// <param name="given">The files given with it.</param>
/// <param name="folder">Reads the runbook files beside a file.</param>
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

    /// <summary>Files of the folder that were read although nobody gave them: they have to be stored with the runbook.</summary>
    public IEnumerable<RunbookFile> NotGiven => _files.Values.Except(given);

    /// <summary>Finds what a file uses. False when all of it is stored, so that the server can look at the file by itself.</summary>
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
