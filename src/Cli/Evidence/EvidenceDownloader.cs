using System.IO.Compression;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>Downloads evidence and shows the progress. The file gets its name only when the download is complete.</summary>
internal static class EvidenceDownloader
{
    /// <summary>Downloads an API response to a new file and returns the file's full path.</summary>
    internal static async Task<string> SaveToNewFileAsync(ApiCommandContext call, string fileName, string requestPath, bool isZip = true)
    {
        var path = Path.GetFullPath(fileName, call.Context.CurrentDirectory);
        var fileExistsError = new CliFailureException($"{path} already exists. Evidence is never overwritten, so choose another file name.", ExitCodes.Usage);
        if (File.Exists(path)) throw fileExistsError;
        await DownloadAsync(call, path, requestPath, isZip, partialPath =>
        {
            if (!AtomicFileMover.TryMoveWithoutOverwrite(partialPath, path)) throw fileExistsError;
        });
        return path;
    }

    /// <summary>Downloads an API response to a file. An existing file is overwritten, but only after the download has succeeded.</summary>
    internal static Task SaveOrOverwriteAsync(ApiCommandContext call, string fileName, string requestPath)
    {
        var path = Path.GetFullPath(fileName, call.Context.CurrentDirectory);
        // Copy instead of renaming, so that an existing file keeps its permissions and a link is followed.
        return DownloadAsync(call, path, requestPath, isZip: true, partialPath =>
        {
            using var source = File.OpenRead(partialPath);
            using var target = File.Create(path);
            source.CopyTo(target);
        });
    }

    private static async Task DownloadAsync(ApiCommandContext call, string path, string requestPath, bool isZip, Action<string> publish)
    {
        var partialPath = path + ".part";
        try
        {
            using var progress = new EvidenceProgressPrinter(call.Context);
            await call.Api.DownloadAsync(
                requestPath, () => new FileStream(partialPath, FileMode.Create, FileAccess.Write), progress.ReportChunk, call.CancellationToken);
            if (isZip) EnsureCompleteZip(partialPath);
            publish(partialPath);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliFailureException($"cannot write {path}: {e.Message}");
        }
        finally
        {
            // Check first, because deleting throws if the parent directory does not exist.
            if (File.Exists(partialPath)) File.Delete(partialPath);
        }
    }

    // A proxy can end its response normally even though the server aborted the export.
    private static void EnsureCompleteZip(string path)
    {
        try
        {
            using var zip = ZipFile.OpenRead(path);
            _ = zip.Entries.Count;
        }
        catch (InvalidDataException)
        {
            throw new CliFailureException("the download is not a complete ZIP file, so no evidence was saved. Run the command again.");
        }
    }
}
