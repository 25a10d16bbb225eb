using System.IO.Enumeration;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Redaction;

namespace Cavra.Actors.Cli.Runs.AdHoc.Folders;

/// <summary>
/// Decides which of a directory's files are sent. A missing file can mean a deletion, and a sent one is stored on the server, so the
/// requester must decide about each ignored file and each credential file.
/// </summary>
internal sealed class FolderSelection(string root, string command, GitCheckoutState git, string[] includes, string[] excludes)
{
    private const int MaxScannedBytes = 64 * 1024;
    private const int KeyHeaderBytes = 4096;

    private readonly CredentialFileDetector _credentials = new([]);
    private readonly HashSet<string> _matchedExcludes = new(StringComparer.Ordinal);
    private int _count;

    /// <summary>The paths that are left out, each standing for everything below it.</summary>
    internal SortedSet<string> Omitted { get; } = new(StringComparer.Ordinal);

    /// <summary>The paths that need a decision, each with the reason.</summary>
    internal List<(string Path, string Reason)> Undecided { get; } = [];

    /// <summary>The ignored paths that are sent. They differ from the commit.</summary>
    internal List<string> IncludedIgnored { get; } = [];

    /// <summary>The files and directories that are sent.</summary>
    internal List<FileSystemInfo> Sent { get; } = [];

    /// <summary>Tells whether the command ignores the file at a path, which is then neither sent nor reported. Null if it ignores none.</summary>
    internal Func<string, bool>? Skips { get; init; }

    internal IEnumerable<string> UnmatchedExcludes => excludes.Except(_matchedExcludes);

    /// <exception cref="IOException">The directory has too many files.</exception>
    internal void Scan() => Scan(new DirectoryInfo(root));

    /// <summary>Checks a single file, which the command spells as the given path. Returns null if it can be sent.</summary>
    internal string? FindReasonToAskAboutNamedFile(FileInfo file, string path)
    {
        if (includes.Any(pattern => Matches(pattern, path) || Matches(pattern, Path.GetRelativePath(".", path))))
            return null;
        return FindReasonToAsk(file, path) ?? FindReasonToAsk(file, file.FullName);
    }

    /// <summary>A pattern without a slash matches that name in every directory.</summary>
    private static bool Matches(string pattern, string path)
    {
        // The matcher takes a backslash for an escape.
        pattern = pattern.Replace(Path.DirectorySeparatorChar, '/').Replace(@"\", @"\\", StringComparison.Ordinal).TrimEnd('/');
        var subject = pattern.Contains('/', StringComparison.Ordinal) ? path : Path.GetFileName(path);
        return FileSystemName.MatchesSimpleExpression(pattern.StartsWith("./", StringComparison.Ordinal) ? pattern[2..] : pattern, subject, false);
    }

    private static bool HasPrivateKey(FileInfo file)
    {
        using var stream = file.OpenRead();
        Span<byte> start = stackalloc byte[KeyHeaderBytes];
        return start[..stream.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)].IndexOf("PRIVATE KEY-----"u8) >= 0;
    }

    private void Scan(DirectoryInfo directory)
    {
        foreach (var entry in directory.EnumerateFileSystemInfos().OrderBy(entry => entry.Name, StringComparer.Ordinal))
        {
            if (IsSkipped(entry))
                continue;
            if (++_count > DirectoryPacker.MaxEntries)
                throw new IOException($"it has more than {DirectoryPacker.MaxEntries} files. Specify a smaller directory.");
            if (!IsSent(entry, DirectoryPacker.GetEntryName(root, entry.FullName)))
                continue;
            Sent.Add(entry);
            if (entry is DirectoryInfo { LinkTarget: null } child)
                Scan(child);
        }
    }

    private bool IsSkipped(FileSystemInfo entry)
    {
        if (Skips is null)
            return false;
        return entry is DirectoryInfo directory
            ? directory.EnumerateFiles("*", SearchOption.AllDirectories).All(IsSkipped)
            : Skips(DirectoryPacker.GetEntryName(root, entry.FullName));
    }

    /// <summary>Including a directory does not include the credential files in it.</summary>
    private bool IsSent(FileSystemInfo entry, string path)
    {
        var matches = excludes.Where(pattern => Matches(pattern, path)).ToList();
        _matchedExcludes.UnionWith(matches);
        if (matches.Count > 0 || DirectoryPacker.IsNeverPacked(entry.Name))
        {
            Omitted.Add(path);
            return false;
        }

        DirectoryPacker.RequireReadableName(entry);
        if (!includes.Any(pattern => Matches(pattern, path)) && FindReasonToAsk(entry, path) is { } reason)
        {
            Undecided.Add((path, reason));
            return false;
        }

        if (git.Ignored.Contains(path))
            IncludedIgnored.Add(path);
        return true;
    }

    /// <summary>A secret that a command cannot spell out is often passed as a file, whatever its name.</summary>
    private bool IsSecretArgument(FileSystemInfo file, string path) =>
        (command.Contains($"://{path}", StringComparison.Ordinal) || command.Contains($"://./{path}", StringComparison.Ordinal))
        && CommandSecretFinding.FindFirstSecret(File.ReadAllText(file.FullName), RedactionRules.BuiltIn) is not null;

    private string? FindReasonToAsk(FileSystemInfo entry, string path)
    {
        if (entry is FileInfo { LinkTarget: null, Length: > 0 } file && (_credentials.IsCredentialFile("/folder/" + path) || HasPrivateKey(file)))
            return "looks like a credential";
        if (entry is FileInfo { LinkTarget: null, Length: > 0 and <= MaxScannedBytes } && IsSecretArgument(entry, path))
            return "contains a secret";
        return git.Ignored.Contains(path) ? "ignored by Git" : null;
    }
}
