using System.Formats.Tar;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Folders;

/// <summary>The files in a folder's tar archive. It finds the scripts that a command names.</summary>
public sealed partial class FolderContent
{
    internal const int MaxScripts = 20;

    private const int MaxAnalyzedLength = 4 * NamedScript.MaxShownBytes;

    private readonly Dictionary<string, FolderFile> _files = new(StringComparer.Ordinal);
    private readonly HashSet<string> _paths = new(StringComparer.Ordinal);

    public FolderContent(byte[] archive)
    {
        try
        {
            ReadEntries(archive);
        }
        catch (Exception error) when (error is InvalidDataException or IOException or FormatException or ArgumentException or OverflowException)
        {
            // The worker refuses a damaged archive, so none of it runs.
            _files.Clear();
        }
    }

    private static BoundedRegex WordRegex => field ??= new(@"[\w.+@/-]{1,255}", limitMs: 5000);

    /// <summary>Returns the named shell scripts that approvers can read. Policy treats any other script as an unknown program.</summary>
    public ImmutableArray<NamedValue> ListShellScripts(IEnumerable<string> commands)
    {
        var scripts = ImmutableArray.CreateBuilder<NamedValue>();
        var length = 0;
        foreach (var path in ListNamedScripts(commands, "", isPlaybook: false).Take(MaxScripts))
        {
            if (HasPrivateKey(path) || FindText(path) is not { } text)
                continue;
            length += text.Length;
            if (length <= MaxAnalyzedLength && IsShellScript(path, text))
                scripts.Add(new(path, text));
        }

        return scripts.ToImmutable();
    }

    /// <summary>Lists the files and directories whose names occur in the commands. After a <c>cd</c>, a path occurs in parts.</summary>
    public ImmutableArray<string> ListNamedPaths(IEnumerable<string> commands)
    {
        var text = string.Join('\n', commands);
        var named = _paths.Where(path => path.Length > 0 && path.Split('/').All(name => text.Contains(name, StringComparison.Ordinal)));
        return [.. named.Order(StringComparer.Ordinal).Take(CommandFolder.MaxNamedPaths)];
    }

    /// <summary>Returns the files that a relative path can mean. After a <c>cd</c>, it is the end of their path.</summary>
    public IEnumerable<(string Path, ReadOnlyMemory<byte> Content)> FindFiles(string path)
    {
        var name = Normalize(path.Replace(StepFolder.CopyPath, "", StringComparison.Ordinal));
        return _files.Where(file => file.Key == name || file.Key.EndsWith("/" + name, StringComparison.Ordinal))
            .Select(file => (file.Key, file.Value.Content));
    }

    /// <summary>Lists the scripts that approvers get with the request itself.</summary>
    public List<string> ListScriptPaths(IEnumerable<string> commands) => ListNamedScripts(commands, "", isPlaybook: false);

    internal static string Normalize(string path) => Path.GetFullPath("/" + path).Trim('/');

    private static bool IsShellScript(string path, string text) =>
        (ShebangInterpreter.FromScript(text)?.Program ?? Path.GetExtension(path)) is "sh" or "bash" or ".sh";

    internal bool HasPrivateKey(string path) => _files[path].Content.Span.IndexOf("PRIVATE KEY-----"u8) >= 0;

    /// <summary>Returns null if the file is too large to show, or is not text.</summary>
    internal string? FindText(string path)
    {
        var content = _files[path].Content.Span;
        return content.Length > NamedScript.MaxShownBytes || content.Contains((byte)0) || !Utf8.IsValid(content)
            ? null
            : Encoding.UTF8.GetString(content);
    }

    /// <summary>Lists the scripts that the commands name, and those that these name in turn. Data files are left out.</summary>
    /// <param name="directory">The working directory within the folder.</param>
    internal List<string> ListNamedScripts(IEnumerable<string> commands, string directory, bool isPlaybook)
    {
        var paths = new List<string>();
        var texts = new Queue<(string Text, string Directory)>(commands.Select(text => (text, directory)));
        while (texts.TryDequeue(out var source))
        {
            var words = WordRegex.Matches(source.Text.Replace(StepFolder.CopyPath, "", StringComparison.Ordinal)).Select(match => match.Value);
            foreach (var path in words.SelectMany(word => new[] { $"{directory}/{word}", $"{source.Directory}/{word}", word }).Select(Normalize))
            {
                if (paths.Contains(path) || _files.GetValueOrDefault(path) is not { } file)
                    continue;
                var isNamedPlaybook = isPlaybook && paths.Count == 0 && PlaybookRegex().IsMatch(ReadStart(file));
                if (!file.IsProgram && !isNamedPlaybook && !ScriptNameRegex().IsMatch(path))
                    continue;
                paths.Add(path);
                if (paths.Count <= MaxScripts)
                    texts.Enqueue((ReadStart(file), HostPaths.GetParent("/" + path)));
            }
        }

        return paths;
    }

    private static string ReadStart(FolderFile file) =>
        Encoding.UTF8.GetString(file.Content.Span[..Math.Min(file.Content.Length, NamedScript.MaxShownBytes)]);

    [GeneratedRegex(@"\.(?:sh|bash|py|pl|rb|js|php|sql)$", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex ScriptNameRegex();

    [GeneratedRegex(@"^(?:- |  )(?:hosts|(?:ansible\.builtin\.)?import_playbook):", RegexOptions.Multiline, Timeout.Infinite)]
    private static partial Regex PlaybookRegex();

    private void ReadEntries(byte[] archive)
    {
        using var stream = new MemoryStream(archive);
        using var reader = new TarReader(stream);
        var links = new HashSet<string>(StringComparer.Ordinal);
        while (reader.GetNextEntry() is { } entry)
        {
            var path = Normalize(entry.Name);

            // Such an entry could replace a script after it was read here, under another name.
            if (!_paths.Add(path) || IsBelowAny(path, links))
                throw new InvalidDataException("An entry replaces another, or is written through a link.");
            if (entry.EntryType is TarEntryType.SymbolicLink)
                links.Add(path);
            if (entry is not { EntryType: TarEntryType.RegularFile or TarEntryType.V7RegularFile, Length: > 0 })
                continue;

            var content = archive.AsMemory((int)entry.DataOffset, (int)entry.Length);
            _files[path] = new(content, entry.Mode.HasFlag(UnixFileMode.UserExecute) || content.Span.StartsWith("#!"u8));
        }
    }

    private static bool IsBelowAny(string path, HashSet<string> directories)
    {
        for (var end = path.LastIndexOf('/'); end > 0; end = path.LastIndexOf('/', end - 1))
        {
            if (directories.Contains(path[..end]))
                return true;
        }

        return false;
    }

    private sealed record FolderFile(ReadOnlyMemory<byte> Content, bool IsProgram);
}
