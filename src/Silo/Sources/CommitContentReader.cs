using Cavra.Actors.Application.Sources;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Galaxy;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sessions;
using Cavra.Actors.Sources;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Silo.Sources;

/// <summary>Reads the runbooks and their related files from a commit.</summary>
/// <param name="source">Specifies which paths to read.</param>
/// <param name="exportDirectory">A temporary directory for the copies of step folders.</param>
internal sealed class CommitContentReader(
    CommitWorkTree tree, RunbookSource source, RepositoryCommit commit, string exportDirectory, GalaxyOptions galaxy)
{
    private const int MaxSkippedFilesReported = 20;
    private const long MaxTotalRunbookBytes = 16 << 20;
    private const long MaxTotalArchiveBytes = 1 << 30;

    private readonly List<RepositoryRunbook> _runbooks = [];
    private readonly HashSet<string> _runbookRealPaths = new(StringComparer.Ordinal);
    private readonly List<FileProblem> _problems = [];
    private readonly List<RunbookCandidate> _otherFiles = [];
    private readonly Dictionary<(string Folder, string PlaybookDirectories), string> _digestsByFolder = [];
    private readonly List<FolderArchive> _archives = [];
    private long _totalRunbookBytes;
    private long _totalArchiveBytes;

    /// <summary>Reads the commit's runbooks, folders, inventory and policy, and collects any problems with them.</summary>
    /// <exception cref="SourceException">A path that the source specifies is missing, or content cannot be fetched.</exception>
    public async Task<CommitContent> ReadContentAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await ReadFilesAsync(cancellationToken);
        }
        catch
        {
            _archives.ForEach(archive => archive.Dispose());
            throw;
        }
    }

    private async Task<CommitContent> ReadFilesAsync(CancellationToken cancellationToken)
    {
        var folder = await ResolveSourcePathAsync(source.Path, cancellationToken);
        var scanner = new RunbookFileScanner(tree, folder.Path);
        if (folder.Kind == ResolvedPathKind.Directory) await scanner.ScanAsync(source.Path.TrimEnd('/'), cancellationToken);
        else _problems.Add(new(source.Path, 1, 1, "The path must be a directory in the repository."));
        await tree.DownloadLfsFilesAsync(scanner.Candidates.Select(c => c.RealPath), RunbookLoader.MaxBytes, cancellationToken);
        foreach (var candidate in scanner.Candidates) await ReadRunbookFileAsync(candidate, cancellationToken);
        var inventoryFiles = new CommitInventoryFileSystem(tree, cancellationToken);
        var inventory = source.Inventory is { } path ? await ReadInventoryAsync(inventoryFiles, path.TrimEnd('/'), cancellationToken) : null;
        var policyFile = await ReadOptionalFileAsync(source.Policy, RunbookLoader.MaxBytes, cancellationToken);
        var policy = policyFile is null ? null : Decode(source.Policy!, policyFile);
        if (_totalRunbookBytes > MaxTotalRunbookBytes)
            _problems.Add(
                new(source.Path, 1, 1, $"The total size of the runbooks is {_totalRunbookBytes} bytes, which exceeds the limit of {MaxTotalRunbookBytes} bytes."));
        if (_totalArchiveBytes > MaxTotalArchiveBytes)
            _problems.Add(new(source.Path, 1, 1, $"The total size of the runbook folders exceeds the limit of {MaxTotalArchiveBytes} bytes."));
        var skippedFiles = _otherFiles.Where(f => f.Format == RunbookFormat.Yaml && f.Path != source.Inventory && f.Path != source.Policy)
            .Where(f => !inventoryFiles.ReadPaths.Contains(f.Path))
            .Where(f => !_digestsByFolder.Keys.Any(packed => RepositoryPath.IsWithin(f.RealPath, packed.Folder))).Select(f => f.Path);
        return new(commit, [.. _runbooks])
        {
            Archives = [.. _archives],
            Problems = [.. _problems],
            SkippedFiles = [.. scanner.SkippedPaths.Concat(skippedFiles).Take(MaxSkippedFilesReported)],
            UnreadPaths = [.. scanner.SkippedPaths, .. _otherFiles.Select(f => f.Path)],
            Inventory = inventory,
            Policy = policy,
        };
    }

    private async Task<HostFile?> ReadInventoryAsync(CommitInventoryFileSystem files, string path, CancellationToken cancellationToken)
    {
        if (await files.GetKindAsync(path) == InventoryEntryKind.Directory)
        {
            var directory = await AnsibleInventoryFiles.FromDirectoryAsync(files, path);
            foreach (var file in directory.Sources) ScanFileForSecrets(RepositoryPath.Join(path, file.Path), file.Content ?? []);
            return AnsibleInventoryReader.Read(directory);
        }

        if (await ReadOptionalFileAsync(path, HostFile.MaxBytes, cancellationToken) is not { } bytes) return null;
        return HostFileReader.IsAnsibleInventory(bytes, format: null)
            ? AnsibleInventoryReader.Read(await AnsibleInventoryFiles.FromFileAsync(files, RepositoryPath.GetParent(path), bytes))
            : HostFileReader.Read(bytes, format: null);
    }

    private async Task<ResolvedPath> ResolveSourcePathAsync(string path, CancellationToken cancellationToken) =>
        await tree.ResolvePathAsync(path, cancellationToken) is { Kind: not ResolvedPathKind.Missing } resolved
            ? resolved
            : throw new SourceException(ApiError.FolderMissing, $"Commit {commit.Id[..RunbookOrigin.ShortHashLength]} does not contain {path}.");

    /// <summary>
    /// Reads a file that the source specifies. Returns null if the path is null, or records a problem and returns null if the file is not
    /// acceptable.
    /// </summary>
    private async Task<byte[]?> ReadOptionalFileAsync(string? path, int maxBytes, CancellationToken cancellationToken)
    {
        if (path is null) return null;
        var (kind, realPath) = await ResolveSourcePathAsync(path, cancellationToken);
        if (kind == ResolvedPathKind.File && await tree.DownloadLfsFilesAsync([realPath], maxBytes, cancellationToken) is []
            && new FileInfo(tree.GetFullPath(realPath)).Length <= maxBytes)
        {
            var bytes = await File.ReadAllBytesAsync(tree.GetFullPath(realPath), cancellationToken);
            ScanFileForSecrets(path, bytes);
            return bytes;
        }

        _problems.Add(new(path, 1, 1, $"The path must be a file in the repository, no larger than {maxBytes} bytes."));
        return null;
    }

    private async Task ReadRunbookFileAsync(RunbookCandidate candidate, CancellationToken cancellationToken)
    {
        var (path, realPath, format) = candidate;
        if (_runbookRealPaths.Contains(realPath)) return;
        var file = new FileInfo(tree.GetFullPath(realPath));
        var bytes = new byte[Math.Min(file.Length, RunbookLoader.MaxBytes + 1)];
        await using (var stream = file.OpenRead()) await stream.ReadExactlyAsync(bytes, cancellationToken);
        var preview = TextFileDecoder.DecodeLossy(bytes);
        if (!IsRunbook(preview, format))
        {
            var isMisplaced = format == RunbookFormat.Markdown && RunbookLoader.IsRunbook(preview.TrimStart(), format);
            if (isMisplaced) _problems.Add(new(path, 1, 1, "The front matter must start on the first line."));
            else _otherFiles.Add(candidate);
            return;
        }

        _runbookRealPaths.Add(realPath);
        if (bytes.Length > RunbookLoader.MaxBytes)
        {
            var problem = RunbookLoader.Load(bytes.AsSpan(), format).Problems[0];
            _problems.Add(new(path, problem.Line, problem.Column, problem.Message));
            return;
        }

        if (Decode(path, bytes) is not { } text) return;
        ScanFileForSecrets(path, bytes);
        _totalRunbookBytes += bytes.Length;
        var mediaType = format switch { RunbookFormat.Json => "application/json", RunbookFormat.Markdown => "text/markdown", _ => "application/yaml" };
        _runbooks.Add(new(path, text, mediaType, await PackReferencedFoldersAsync(text, format, path, cancellationToken)));
    }

    // The loader's quick check misses YAML that is indented or in flow style.
    private static bool IsRunbook(string text, RunbookFormat format) => RunbookLoader.IsRunbook(text, format)
        || (format == RunbookFormat.Yaml && text.Contains("runbook_id", StringComparison.Ordinal) && RunbookLoader.ReadRunbookId(text) is not null)
        || UnnamedRunbookDetector.IsRunbook(text, format);

    /// <summary>Records a problem and returns null if the file cannot be decoded.</summary>
    private string? Decode(string path, byte[] bytes)
    {
        try
        {
            return TextFileDecoder.Decode(bytes);
        }
        catch (TextFileException error)
        {
            _problems.Add(new(path, error.Line, error.Column, error.Message));
            return null;
        }
    }

    /// <summary>Packs the folders that the runbook's steps refer to. Returns the SHA-256 hash of each folder's archive.</summary>
    private async Task<ImmutableSortedDictionary<string, string>> PackReferencedFoldersAsync(
        string text, RunbookFormat format, string path, CancellationToken cancellationToken)
    {
        var hashes = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (var folderPath in RunbookLoader.ReadFolderPaths(text, format))
        {
            if (_totalArchiveBytes > MaxTotalArchiveBytes) break;
            try
            {
                var fullPath = Path.GetFullPath(folderPath, tree.GetFullPath(RepositoryPath.GetParent(path)));
                var (kind, folder) = await tree.ResolvePathAsync(Path.GetRelativePath(tree.GetFullPath(""), fullPath), cancellationToken);
                if (kind == ResolvedPathKind.SkippedSubmodule) throw StepFolderExporter.CreateSkippedSubmoduleException(folder);
                if (kind != ResolvedPathKind.Directory) throw new IOException("the path is not a directory in the repository.");
                // The playbooks determine which requirements files are installed.
                var playbooks = galaxy.AllowedHosts.Count == 0 ? [] : RunbookLoader.ReadPlaybookDirectories(text, format, folderPath);
                var key = (folder, string.Concat(playbooks.Select(directory => directory + "\n")));
                if (!_digestsByFolder.ContainsKey(key)) _digestsByFolder[key] = await PackFolderAsync(folder, playbooks, cancellationToken);
                hashes[folderPath] = _digestsByFolder[key];
            }
            catch (IOException e)
            {
                _problems.Add(new(path, 1, 1, $"folder {folderPath}: {e.Message.Replace(exportDirectory, folderPath, StringComparison.Ordinal)}"));
            }
        }

        return hashes.ToImmutable();
    }

    private async Task<string> PackFolderAsync(string folder, IReadOnlyList<string> playbookDirectories, CancellationToken cancellationToken)
    {
        if (Directory.Exists(exportDirectory)) Directory.Delete(exportDirectory, recursive: true);
        await new StepFolderExporter(tree, folder, exportDirectory).ExportAsync(cancellationToken);
        var scratch = Path.GetDirectoryName(exportDirectory)!;
        using var installed = InstalledRequirements.FindFiles(exportDirectory, playbookDirectories) is [_, ..] files
            ? await InstalledRequirements.InstallAsync(exportDirectory, files, scratch, galaxy, cancellationToken)
            : null;
        // Previews from a signed commit run without approval, so the signer must have pinned everything that they can run.
        installed?.VerifyLockFile(exportDirectory, isRequired: source.Signers is not null);
        var archive = FolderArchive.Create(exportDirectory, scratch, InputFile.MaxFolderBytes, InputFile.MaxBytes, installed?.OutputDirectory);
        _archives.Add(archive);
        _totalArchiveBytes += archive.Size;
        var scanner = new FolderSecretScanner(new CredentialFileDetector([]).IsCredentialFile);
        foreach (var secret in await scanner.FindSecretsAsync(archive.Rewind(), cancellationToken))
            _problems.Add(new(RepositoryPath.Join(folder, secret.Path), secret.Line, secret.Column, secret.Message));
        return archive.Sha256;
    }

    /// <summary>
    /// Records a problem for each secret in a file. Imported files are shown to users, sent to workers and retained as evidence.
    /// </summary>
    private void ScanFileForSecrets(string path, byte[] bytes)
    {
        var text = TextFileDecoder.DecodeLossy(bytes);
        if (_problems.Count >= FileProblem.MaxPerCommit || text.Contains('\0', StringComparison.Ordinal)) return;
        foreach (var secret in HardcodedSecretFinding.FindSecrets(text).Take(FileProblem.MaxPerCommit))
            _problems.Add(new(path, secret.Line, secret.Column, secret.Message));
    }
}
