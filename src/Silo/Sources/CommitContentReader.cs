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
internal sealed class CommitContentReader(string root, RunbookSource source)
{
    private const int MaxSkippedFilesReported = 20;
    private const long MaxTotalRunbookBytes = 16 << 20;
    private const long MaxTotalArchiveBytes = 256 << 20;

    // Larger files are assumed to be data and are not scanned for secrets.
    private const long MaxSecretScanBytes = 1 << 20;

    private readonly List<RepositoryRunbook> _runbooks = [];
    private readonly List<FileProblem> _problems = [];
    private readonly List<string> _otherYamlFiles = [];
    private readonly HashSet<string> _packedFolders = new(StringComparer.Ordinal);
    private readonly Dictionary<string, byte[]> _archives = new(StringComparer.Ordinal);
    private long _totalRunbookBytes;

    /// <summary>Reads the commit's runbooks, folders, inventory and policy, and collects any problems with them.</summary>
    public CommitContent ReadContent(RepositoryCommit commit)
    {
        var folder = new DirectoryInfo(Path.Combine(root, source.Path));
        if (!IsRealDirectoryInRoot(folder.FullName))
            _problems.Add(new(source.Path, 1, 1, "The path must be a directory and must not be a symbolic link."));
        else foreach (var file in EnumerateVisibleFiles(folder)) ReadRunbookFile(file);
        var (inventory, policy) = (ReadOptionalFile(source.Inventory, HostFile.MaxBytes), ReadOptionalFile(source.Policy, RunbookLoader.MaxBytes));
        if (_totalRunbookBytes > MaxTotalRunbookBytes)
            _problems.Add(
                new(source.Path, 1, 1, $"The runbooks total {_totalRunbookBytes} bytes, which exceeds the limit of {MaxTotalRunbookBytes}."));
        if (_archives.Values.Sum(a => (long)a.Length) is > MaxTotalArchiveBytes and var size)
            _problems.Add(new(source.Path, 1, 1, $"The runbooks' folders total {size} bytes, which exceeds the limit of {MaxTotalArchiveBytes}."));
        var skippedFiles = _otherYamlFiles.Except([source.Inventory, source.Policy]).OfType<string>()
            .Where(o => !_packedFolders.Any(f => o.StartsWith(f + "/", StringComparison.Ordinal))).Take(MaxSkippedFilesReported);
        return new(commit, [.. _runbooks])
        {
            Archives = _archives,
            Problems = [.. _problems],
            SkippedFiles = [.. skippedFiles],
            Inventory = inventory,
            Policy = policy is null ? null : Encoding.UTF8.GetString(policy),
        };
    }

    /// <summary>
    /// Reads a file that the source specifies. Returns null if the path is null, or records a problem and returns null if the file is not
    /// acceptable.
    /// </summary>
    private byte[]? ReadOptionalFile(string? path, int maxBytes)
    {
        if (path is null) return null;
        var file = new FileInfo(Path.Combine(root, path));
        if (file is { Exists: true, LinkTarget: null } && IsRealDirectoryInRoot(file.DirectoryName!) && file.Length <= maxBytes)
        {
            var bytes = File.ReadAllBytes(file.FullName);
            ScanFileForSecrets(path, bytes);
            return bytes;
        }

        _problems.Add(new(path, 1, 1, $"The path must be a regular file of at most {maxBytes} bytes, not a symbolic link."));
        return null;
    }

    private static IEnumerable<FileInfo> EnumerateVisibleFiles(DirectoryInfo folder) => folder.EnumerateFileSystemInfos()
        .Where(entry => !entry.Name.StartsWith('.') && entry.LinkTarget is null)
        .OrderBy(entry => entry.Name, StringComparer.Ordinal)
        .SelectMany(entry => entry switch { DirectoryInfo inner => EnumerateVisibleFiles(inner), FileInfo file => [file], _ => [] });

    private void ReadRunbookFile(FileInfo file)
    {
        var (path, format, mediaType) = (Path.GetRelativePath(root, file.FullName), RunbookFormat.Yaml, "application/yaml");
        switch (file.Extension.ToLowerInvariant())
        {
            case ".yaml" or ".yml": break;
            case ".json": (format, mediaType) = (RunbookFormat.Json, "application/json"); break;
            case ".md" or ".markdown": (format, mediaType) = (RunbookFormat.Markdown, "text/markdown"); break;
            default: return;
        }

        var bytes = new byte[Math.Min(file.Length, RunbookLoader.MaxBytes + 1)];
        using (var stream = file.OpenRead()) stream.ReadExactly(bytes);
        var text = Encoding.UTF8.GetString(bytes);
        if (!RunbookLoader.IsRunbook(text, format))
        {
            if (format == RunbookFormat.Yaml) _otherYamlFiles.Add(path);
            return;
        }

        if (bytes.Length > RunbookLoader.MaxBytes || !Utf8.IsValid(bytes))
        {
            var problem = RunbookLoader.Load(bytes.AsSpan(), format).Problems[0];
            _problems.Add(new(path, problem.Line, problem.Column, problem.Message));
            return;
        }

        ScanFileForSecrets(path, bytes);
        _totalRunbookBytes += bytes.Length;
        _runbooks.Add(new(path, text.TrimStart('\uFEFF'), mediaType, PackReferencedFolders(text, format, path, file)));
    }

    /// <summary>Packs the folders that the runbook's steps refer to. Returns the SHA-256 hash of each folder's archive.</summary>
    private ImmutableSortedDictionary<string, string> PackReferencedFolders(string text, RunbookFormat format, string path, FileInfo file)
    {
        var hashes = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (var folderPath in RunbookLoader.ReadFolderPaths(text, format))
        {
            var fullPath = Path.GetFullPath(folderPath, file.DirectoryName!);
            try
            {
                if (!IsRealDirectoryInRoot(fullPath))
                    throw new IOException("the path is not a directory in the repository, or it contains a symbolic link.");
                var archive = DirectoryPacker.CreateTarArchive(fullPath, InputFile.MaxBytes);
                hashes[folderPath] = Convert.ToHexStringLower(SHA256.HashData(archive));
                _archives[hashes[folderPath]] = archive;
                if (_packedFolders.Add(Path.GetRelativePath(root, fullPath))) ScanFolderForSecrets(new DirectoryInfo(fullPath));
            }
            catch (IOException e)
            {
                _problems.Add(new(path, 1, 1, $"folder {folderPath}: {e.Message.Replace(root + "/", "", StringComparison.Ordinal)}"));
            }
        }

        return hashes.ToImmutable();
    }

    /// <summary>
    /// Records a problem for each secret in a file. Imported files are shown to users, sent to workers and retained as evidence.
    /// </summary>
    private void ScanFileForSecrets(string path, byte[] bytes)
    {
        if (_problems.Count >= FileProblem.MaxPerCommit || bytes.Contains((byte)0)) return;
        foreach (var secret in HardcodedSecretFinding.FindSecrets(Encoding.UTF8.GetString(bytes)).Take(FileProblem.MaxPerCommit))
            _problems.Add(new(path, secret.Line, secret.Column, secret.Message));
    }

    private void ScanFolderForSecrets(DirectoryInfo folder)
    {
        foreach (var file in EnumerateVisibleFiles(folder).Where(f => f.Length <= MaxSecretScanBytes))
            ScanFileForSecrets(Path.GetRelativePath(root, file.FullName), File.ReadAllBytes(file.FullName));
    }

    private bool IsRealDirectoryInRoot(string fullPath)
    {
        var segments = Path.GetRelativePath(root, fullPath).Split('/');
        if (segments[0] == "..") return false;
        if (segments[0] == ".") return true;
        var current = root;
        return segments.All(part => Directory.Exists(current = Path.Combine(current, part)) && new DirectoryInfo(current).LinkTarget is null);
    }
}
