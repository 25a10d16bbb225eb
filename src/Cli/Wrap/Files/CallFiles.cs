using System.Security.Cryptography;
using Cavra.Actors.Cli.Runs.AdHoc.Folders;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Wrap.Files;

/// <summary>The local files that a call reads, and the places to which it writes. Add the sources first.</summary>
/// <param name="command">The call as it was written.</param>
internal sealed class CallFiles(CallContext context, string command)
{
    private const int MaxShownPaths = 20;

    private readonly List<(string FullPath, bool IsDirectory)> _sources = [];
    private readonly List<string> _destinations = [];

    internal FolderPaths Paths { get; } = new(context.Console.CurrentDirectory);

    /// <summary>The folder's entries, by name. A directory precedes its files.</summary>
    internal SortedDictionary<string, CallFile> Entries { get; } = new(StringComparer.Ordinal);

    /// <summary>The paths within the sources that are left out, although the program might have read them.</summary>
    internal List<string> Omitted { get; } = [];

    /// <summary>Whether the call is a move.</summary>
    internal bool RemovesSources { get; init; }

    /// <inheritdoc cref="FolderSelection.Skips"/>
    internal Func<string, bool>? Skips { get; init; }

    internal bool ExpectsChanges => _destinations.Count > 0 || (RemovesSources && _sources.Count > 0);

    internal bool IsDestination(string fullPath) => _destinations.Exists(destination => FolderPaths.IsAtOrBelow(fullPath, destination));

    /// <exception cref="ProgramFailureException">The path does not exist.</exception>
    internal void AddSource(string path, bool isDirectoryAllowed, int missingExitCode)
    {
        var fullPath = GetCheckedPath(path);
        var isDirectory = Directory.Exists(fullPath);
        if (path.Length == 0 || (!isDirectory && !CallFile.Resolve(fullPath).Exists))
            throw new ProgramFailureException($"the path {path} does not exist", missingExitCode);
        if (isDirectory && !isDirectoryAllowed)
            throw new CliFailureException($"Cavra takes '{path}' for a file, but it is a directory, so nothing was sent.");
        _sources.Add((fullPath, isDirectory));
        if (!isDirectory)
            AddFile(path, fullPath);
    }

    /// <param name="createdNames">The names that the call can create if the path is a directory, or null for any.</param>
    internal void AddDestination(string path, IReadOnlyList<string>? createdNames, bool isDirectoryAllowed)
    {
        var fullPath = GetCheckedPath(path);
        _destinations.Add(fullPath);
        AddDirectories(fullPath);
        CheckWritable(path, fullPath);
        if (!Directory.Exists(fullPath))
            AddPlaceholder(fullPath);
        else if (isDirectoryAllowed)
            AddPlaceholders(fullPath, createdNames);
    }

    /// <summary>Reads the source directories, and returns the hash of everything that is sent.</summary>
    internal async Task<byte[]> HashAsync()
    {
        foreach (var (directory, _) in _sources.Where(source => source.IsDirectory))
            await AddDirectoryAsync(directory);

        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var file in Entries.Values.Where(file => file.Kind is CallFileKind.Content or CallFileKind.Link))
        {
            // Empty files are not opened, because a named pipe looks like one and would block.
            await using var content = file is { Kind: CallFileKind.Content, Size: > 0 } ? File.OpenRead(file.FullPath) : Stream.Null;
            hash.AppendData(Encoding.UTF8.GetBytes($"{file.FullPath}\0{new FileInfo(file.FullPath).LinkTarget}\0"));
            hash.AppendData(await SHA256.HashDataAsync(content, context.Api.CancellationToken));
        }

        return hash.GetHashAndReset();
    }

    private static void RefuseIfUndecided(List<(string Path, string Reason)> undecided)
    {
        if (undecided.Count == 0)
            return;
        var lines = undecided.Take(MaxShownPaths).Select(file => $"\n  {file.Path} ({file.Reason})");
        var example = ShellQuoting.Quote(undecided[0].Path);
        throw new CliFailureException($"nothing was sent. Decide about these files first:{string.Concat(lines)}\n"
            + $"To send one, start the wrapper with --include {example}. To leave it out, use --exclude {example}. The command then finds it missing.");
    }

    /// <summary>No approval is spent on a file that could not be saved.</summary>
    private static void CheckWritable(string path, string fullPath)
    {
        var directory = fullPath;
        while (!Directory.Exists(directory))
            directory = Path.GetDirectoryName(directory)!;
        try
        {
            File.Create(Path.Join(directory, $".cavra-download.{Guid.NewGuid():N}"), 1, FileOptions.DeleteOnClose).Dispose();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new ProgramFailureException($"cannot write {path}: its directory is not writable");
        }
    }

    private static CliFailureException CreatePipeError(string path) =>
        new($"{path} is not a regular file, so nothing was sent. Use - for standard input or output, or name a file.");

    private string GetCheckedPath(string path)
    {
        var fullPath = Paths.GetFullPath(path);
        if (fullPath.Split('/') is ["", "proc", ..] or ["", "dev", not "shm", ..])
            throw CreatePipeError(path);

        // The folder would have the current directory twice.
        var current = context.Console.CurrentDirectory;
        if (fullPath != current && FolderPaths.IsAtOrBelow(current, fullPath))
            throw new CliFailureException($"{path} contains the current directory, so nothing was sent. Change to it first.");
        return fullPath;
    }

    private FolderSelection CreateSelection(string root, GitCheckoutState git) =>
        new(root, command, git, context.Settings.Includes, context.Settings.Excludes) { Skips = Skips };

    /// <summary>The call asks for this file by name, so it is sent even if Git ignores it.</summary>
    private void AddFile(string path, string fullPath)
    {
        var file = CallFile.Resolve(fullPath);
        using (var content = file.OpenRead())
        {
            if (!content.CanSeek)
                throw CreatePipeError(path);
        }

        if (CreateSelection(file.DirectoryName!, GitCheckoutState.None).FindReasonToAskAboutNamedFile(file, path) is { } reason)
            throw new CliFailureException($"nothing was sent, because {path} {reason}. To send it, start the wrapper with --include {ShellQuoting.Quote(path)}");
        AddDirectories(fullPath);
        Entries[Paths.ToName(fullPath)] = CallFile.Read(fullPath, CallFileKind.Content);
    }

    private async Task AddDirectoryAsync(string root)
    {
        if (Paths.ToName(root) == "." && Paths.HasOutsidePaths)
            throw new CliFailureException("a call cannot send the current directory and a path outside it, so nothing was sent.");
        var selection = CreateSelection(root, await GitCheckoutState.ReadAsync(root, context.Api.CancellationToken));
        selection.Scan();
        RefuseIfUndecided(selection.Undecided);
        AddDirectories(root);
        Omitted.AddRange(selection.Omitted.Select(path => Paths.ToName(Path.Join(root, path))));
        foreach (var entry in selection.Sent)
        {
            var kind = entry is DirectoryInfo ? CallFileKind.Directory : CallFileKind.Content;
            Entries[Paths.ToName(entry.FullName)] = CallFile.Read(entry.FullName, entry.LinkTarget is null ? kind : CallFileKind.Link);
        }

        // The program would skip such a link, and a sync could then delete its object.
        var sent = selection.Sent.Select(entry => entry.FullName).Append(root).ToHashSet(StringComparer.Ordinal);
        var links = selection.Sent.FindAll(entry => entry.LinkTarget is not null);
        if (links.Find(entry => !sent.Contains(CallFile.Resolve(entry.FullName).FullName.TrimEnd('/'))) is { } link)
            throw new CliFailureException($"nothing was sent, because {link.FullName} is a symbolic link to {link.LinkTarget}, which would be missing.");
    }

    /// <summary>Adds the existing directories that lead to a path, including the path itself.</summary>
    private void AddDirectories(string fullPath)
    {
        for (var path = fullPath; path is not null && path != context.Console.CurrentDirectory; path = Path.GetDirectoryName(path))
        {
            if (Directory.Exists(path))
                Entries.TryAdd(Paths.ToName(path), new(path, CallFileKind.Directory, 0, DateTime.UnixEpoch));
        }
    }

    private void AddPlaceholder(string fullPath)
    {
        if (Entries.Count >= DirectoryPacker.MaxEntries)
            throw new CliFailureException($"the destination has more than {DirectoryPacker.MaxEntries} files, so nothing was sent. Name a smaller one.");
        if (CallFile.Resolve(fullPath).Exists)
            Entries.TryAdd(Paths.ToName(fullPath), CallFile.Read(fullPath, CallFileKind.Placeholder));
    }

    private void AddPlaceholders(string directory, IReadOnlyList<string>? names)
    {
        if (names is not null)
        {
            foreach (var name in names.Where(name => name is not ("" or "." or "..")))
                AddPlaceholder(Path.Join(directory, name));
            return;
        }

        // A file without a placeholder is never overwritten.
        var options = new EnumerationOptions { AttributesToSkip = FileAttributes.None, IgnoreInaccessible = true };
        foreach (var entry in new DirectoryInfo(directory).EnumerateFileSystemInfos("*", options).Where(entry => entry.Name != ".git"))
        {
            AddPlaceholder(entry.FullName);
            if (entry is DirectoryInfo { LinkTarget: null })
                AddPlaceholders(entry.FullName, names: null);
        }
    }
}
