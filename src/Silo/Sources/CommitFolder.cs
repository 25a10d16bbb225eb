using System.Security.Cryptography;
using System.Text.Unicode;
using Cavra.Actors.Application.Sources;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Sources;

namespace Cavra.Actors.Silo.Sources;

/// <summary>Reads the runbooks and their related files from a checked-out commit. Symbolic links are not followed.</summary>
/// <param name="root">The directory that contains the checked-out files.</param>
/// <param name="source">Specifies which paths to read.</param>
internal sealed class CommitFolder(string root, RunbookSource source)
{
    private const int MostLeftOut = 20;
    private const long MostText = 16 << 20;
    private const long MostArchives = 256 << 20;

    // Larger files are assumed to be data and are not scanned for secrets.
    private const long MostReadForSecrets = 1 << 20;

    private readonly List<RepositoryRunbook> _runbooks = [];
    private readonly List<FileProblem> _problems = [];
    private readonly List<string> _others = [];
    private readonly HashSet<string> _folders = new(StringComparer.Ordinal);
    private readonly Dictionary<string, byte[]> _archives = new(StringComparer.Ordinal);
    private long _text;

    /// <summary>Reads the commit's runbooks, folders, inventory and policy, and collects any problems with them.</summary>
    public CommitContent Read(RepositoryCommit commit)
    {
        var folder = new DirectoryInfo(Path.Combine(root, source.Path));
        if (!IsWithin(folder.FullName)) _problems.Add(new(source.Path, 1, 1, "The path must be a directory and must not be a symbolic link."));
        else foreach (var file in Files(folder)) Read(file);
        var (inventory, policy) = (Bytes(source.Inventory, HostFile.MaxBytes), Bytes(source.Policy, RunbookLoader.MaxBytes));
        if (_text > MostText) _problems.Add(new(source.Path, 1, 1, $"The runbooks total {_text} bytes, which exceeds the limit of {MostText}."));
        if (_archives.Values.Sum(a => (long)a.Length) is > MostArchives and var size)
            _problems.Add(new(source.Path, 1, 1, $"The runbooks' folders total {size} bytes, which exceeds the limit of {MostArchives}."));
        var left = _others.Except([source.Inventory, source.Policy]).OfType<string>()
            .Where(o => !_folders.Any(f => o.StartsWith(f + "/", StringComparison.Ordinal))).Take(MostLeftOut);
        return new(commit, [.. _runbooks])
        {
            Archives = _archives,
            Problems = [.. _problems],
            LeftOut = [.. left],
            Inventory = inventory,
            Policy = policy is null ? null : Encoding.UTF8.GetString(policy),
        };
    }

    /// <summary>
    /// Reads a file that the source specifies. Returns null if the path is null, or records a problem and returns null if the file is not
    /// acceptable.
    /// </summary>
    private byte[]? Bytes(string? path, int most)
    {
        if (path is null) return null;
        var file = new FileInfo(Path.Combine(root, path));
        if (file is { Exists: true, LinkTarget: null } && IsWithin(file.DirectoryName!) && file.Length <= most)
        {
            var bytes = File.ReadAllBytes(file.FullName);
            FindSecrets(path, bytes);
            return bytes;
        }

        _problems.Add(new(path, 1, 1, $"The path must be a regular file of at most {most} bytes, not a symbolic link."));
        return null;
    }

    private static IEnumerable<FileInfo> Files(DirectoryInfo folder) => folder.EnumerateFileSystemInfos()
        .Where(entry => !entry.Name.StartsWith('.') && entry.LinkTarget is null)
        .OrderBy(entry => entry.Name, StringComparer.Ordinal)
        .SelectMany(entry => entry switch { DirectoryInfo inner => Files(inner), FileInfo file => [file], _ => [] });

    private void Read(FileInfo file)
    {
        var (path, format, type) = (Path.GetRelativePath(root, file.FullName), RunbookFormat.Yaml, "application/yaml");
        switch (file.Extension.ToLowerInvariant())
        {
            case ".yaml" or ".yml": break;
            case ".json": (format, type) = (RunbookFormat.Json, "application/json"); break;
            case ".md" or ".markdown": (format, type) = (RunbookFormat.Markdown, "text/markdown"); break;
            default: return;
        }

        var bytes = new byte[Math.Min(file.Length, RunbookLoader.MaxBytes + 1)];
        using (var stream = file.OpenRead()) stream.ReadExactly(bytes);
        var text = Encoding.UTF8.GetString(bytes);
        if (!RunbookLoader.IsRunbook(text, format))
        {
            if (format == RunbookFormat.Yaml) _others.Add(path);
            return;
        }

        if (bytes.Length > RunbookLoader.MaxBytes || !Utf8.IsValid(bytes))
        {
            var unreadable = RunbookLoader.Load(bytes.AsSpan(), format).Problems[0];
            _problems.Add(new(path, unreadable.Line, unreadable.Column, unreadable.Message));
            return;
        }

        FindSecrets(path, bytes);
        _text += bytes.Length;
        _runbooks.Add(new(path, text.TrimStart('\uFEFF'), type, Folders(text, format, path, file)));
    }

    /// <summary>Packs the folders that the runbook's steps refer to. Returns the SHA-256 hash of each folder's archive.</summary>
    private ImmutableSortedDictionary<string, string> Folders(string text, RunbookFormat format, string path, FileInfo file)
    {
        var packed = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (var named in RunbookLoader.FoldersOf(text, format))
        {
            var full = Path.GetFullPath(named, file.DirectoryName!);
            try
            {
                if (!IsWithin(full)) throw new IOException("the path is not a directory in the repository, or it contains a symbolic link.");
                var archive = PackedFolder.Pack(full, InputFile.MaxBytes);
                packed[named] = Convert.ToHexStringLower(SHA256.HashData(archive));
                _archives[packed[named]] = archive;
                if (_folders.Add(Path.GetRelativePath(root, full))) FindSecrets(new DirectoryInfo(full));
            }
            catch (IOException e)
            {
                _problems.Add(new(path, 1, 1, $"folder {named}: {e.Message.Replace(root + "/", "", StringComparison.Ordinal)}"));
            }
        }

        return packed.ToImmutable();
    }

    /// <summary>
    /// Records a problem for each secret in a file. Imported files are shown to users, sent to workers and retained as evidence.
    /// </summary>
    private void FindSecrets(string path, byte[] bytes)
    {
        if (_problems.Count >= FileProblem.Most || bytes.Contains((byte)0)) return;
        foreach (var secret in WrittenSecret.Find(Encoding.UTF8.GetString(bytes)).Take(FileProblem.Most))
            _problems.Add(new(path, secret.Line, secret.Column, secret.Message));
    }

    private void FindSecrets(DirectoryInfo folder)
    {
        foreach (var file in Files(folder).Where(f => f.Length <= MostReadForSecrets))
            FindSecrets(Path.GetRelativePath(root, file.FullName), File.ReadAllBytes(file.FullName));
    }

    private bool IsWithin(string full)
    {
        var way = Path.GetRelativePath(root, full).Split('/');
        if (way[0] == "..") return false;
        if (way[0] == ".") return true;
        var at = root;
        return way.All(part => Directory.Exists(at = Path.Combine(at, part)) && new DirectoryInfo(at).LinkTarget is null);
    }
}
