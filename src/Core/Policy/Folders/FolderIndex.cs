using System.Collections.Concurrent;
using System.IO.Enumeration;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Folders;

/// <summary>
/// The text files of a step's folder, by name. Policy analyzes those that the step starts. They can contain secrets, so plans and events do
/// not include them.
/// </summary>
public sealed class FolderIndex
{
    private const int MaxCachedWalks = 8;

    private readonly ILookup<string, FolderFile> _byName;
    private readonly List<FolderFile> _scripts;
    private readonly ConcurrentDictionary<string, List<CalledScript>> _walks = new(StringComparer.Ordinal);

    internal FolderIndex(List<FolderFile> files)
    {
        _byName = files.ToLookup(file => file.Name, StringComparer.Ordinal);
        _scripts = files.FindAll(file => file.IsScript);
        Size = files.Sum(file => (long)file.Content.Length + file.Path.Length);
    }

    /// <summary>The approximate size in memory, in bytes.</summary>
    public long Size { get; }

    /// <summary>Whether a script that policy cannot analyze, such as one in Python, mentions sudo or doas.</summary>
    internal bool MayHideSudo => _scripts.Exists(
        file => !file.IsShellScript && (file.Content.AsSpan().IndexOf("sudo"u8) >= 0 || file.Content.AsSpan().IndexOf("doas"u8) >= 0));

    /// <summary>Creates an index of scripts that are known by their path and text.</summary>
    public static FolderIndex FromScripts(IEnumerable<NamedValue> scripts) =>
        new([.. scripts.Select(script => new FolderFile(script.Name, Encoding.UTF8.GetBytes(script.Value), IsExecutable: true))]);

    internal Dictionary<string, string> ListShellScripts() =>
        _scripts.Where(file => file.IsShellScript).DistinctBy(file => file.Path, StringComparer.Ordinal)
            .ToDictionary(file => file.Path, file => file.ReadText(), StringComparer.Ordinal);

    internal IEnumerable<string> ReadTexts(string directory, Func<string, bool> isWanted) => _byName.Select(files => files.Key).Where(isWanted)
        .SelectMany(name => FindByPath(FolderContent.Normalize($"{directory}/{name}"))).Select(file => file.ReadText());

    /// <summary>Returns whether the path is a text file, or a directory with one.</summary>
    internal bool ContainsPath(string path) =>
        _byName.SelectMany(files => files).Any(file => (file.Path + "/").StartsWith(path + "/", StringComparison.Ordinal));

    internal List<FolderFile> FindByPath(string path) => [.. _byName[path[(path.LastIndexOf('/') + 1)..]].Where(file => file.Path == path)];

    /// <summary>Lists the files that a path can mean in any directory, also after a copy. A wildcard matches only scripts.</summary>
    internal List<FolderFile> FindByName(string path)
    {
        var names = path.Split('/').Where(name => name is not ("" or "." or "..")).SkipWhile(name => name.Trim('*') == "").ToList();
        if (names is not [.., var fileName])
            return [];

        var pattern = "*/" + string.Join('/', names);
        if (fileName.AsSpan().ContainsAny('*', '?'))
        {
            var isSpecific = names.Count > 1 || Path.GetExtension(fileName) is ".sh" or ".bash";
            return isSpecific ? _scripts.FindAll(Matches) : [];
        }

        var named = _byName[fileName].ToList();
        return named.Exists(Matches) ? named.FindAll(Matches) : named;

        bool Matches(FolderFile file) => FileSystemName.MatchesSimpleExpression(pattern, "/" + file.Path, ignoreCase: false);
    }

    /// <summary>A rolling update repeats its commands for every wave, and each step is checked again before it starts.</summary>
    internal List<CalledScript> GetOrWalk(string key, Func<List<CalledScript>> walk)
    {
        if (_walks.TryGetValue(key, out var known))
            return known;
        if (_walks.Count >= MaxCachedWalks)
            _walks.Clear();
        return _walks[key] = walk();
    }
}
