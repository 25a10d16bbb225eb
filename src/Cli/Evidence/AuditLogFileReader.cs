using System.IO.Compression;
using Cavra.Actors.Evidence.Controls;
using Cavra.Actors.Evidence.Verification;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>Reads log lines from plain files, gzip files and directories. Unreadable files are reported to the audit control.</summary>
internal static class AuditLogFileReader
{
    private const int MaxDepth = 32;

    /// <summary>Passes the lines of all files to the control.</summary>
    internal static void ReadAll(CliContext context, IReadOnlyList<string> paths, IExternalLogConsumer control)
    {
        var visited = new HashSet<string>(StringComparer.Ordinal);
        foreach (var path in paths)
        {
            var fullPath = Path.GetFullPath(path, context.CurrentDirectory);
            if (!Path.Exists(fullPath)) throw new CliFailureException($"file or directory not found: {fullPath}", ExitCodes.Usage);
            ReadPath(fullPath, 0, visited, control);
        }
    }

    private static void ReadPath(string path, int depth, HashSet<string> visited, IExternalLogConsumer control)
    {
        try
        {
            if (Directory.Exists(path)) ReadFolder(path, depth, visited, control);
            // Skip zero-length entries in a directory. Pipes and devices also have zero length, and opening one could block.
            else if (depth == 0 || new FileInfo(ResolveLink(path)).Length > 0) ReadFile(path, control);
        }
        catch (InvalidDataException)
        {
            control.ReportUnreadable(path, "the gzip data is damaged or incomplete. Copy the file again.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            control.ReportUnreadable(path, e.Message);
        }
    }

    private static void ReadFolder(string path, int depth, HashSet<string> visited, IExternalLogConsumer control)
    {
        var folder = Path.TrimEndingDirectorySeparator(ResolveLink(path));
        if (!visited.Add(folder)) return;
        if (depth == MaxDepth) throw new IOException($"the directory is nested more than {MaxDepth} levels deep. Pass it as a separate argument.");
        foreach (var entry in Directory.GetFileSystemEntries(folder).Order(StringComparer.Ordinal)) ReadPath(entry, depth + 1, visited, control);
    }

    private static string ResolveLink(string path) => new FileInfo(path).ResolveLinkTarget(returnFinalTarget: true)?.FullName ?? path;

    private static void ReadFile(string path, IExternalLogConsumer control)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using Stream content = IsGzip(file) ? new GZipStream(file, CompressionMode.Decompress) : file;
        using var reader = new StreamReader(content, Encoding.UTF8, detectEncodingFromByteOrderMarks: true);
        control.ReadFile(path, BoundedLineReader.ReadLines(reader, control.MaxLineLength));
    }

    private static bool IsGzip(FileStream file)
    {
        if (!file.CanSeek) return file.Name.EndsWith(".gz", StringComparison.Ordinal);
        var isGzip = file.ReadByte() == 0x1f && file.ReadByte() == 0x8b;
        file.Position = 0;
        return isGzip;
    }
}
