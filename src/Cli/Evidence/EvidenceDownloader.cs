using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>Downloads evidence to a new file. Never overwrites an existing file or leaves a partial one.</summary>
internal static class EvidenceDownloader
{
    /// <summary>Downloads an API response to a new file and returns the file's full path.</summary>
    internal static async Task<string> SaveToNewFileAsync(ApiCommandContext call, string fileName, string requestPath)
    {
        var path = Path.GetFullPath(fileName, call.Context.CurrentDirectory);
        var fileExistsError = new CliFailureException($"{path} already exists. Evidence is never overwritten, so choose another file name.", ExitCodes.Usage);
        if (File.Exists(path)) throw fileExistsError;
        var partialPath = path + ".part";
        try
        {
            await call.Api.DownloadAsync(requestPath, () => new FileStream(partialPath, FileMode.Create, FileAccess.Write), call.CancellationToken);
            return AtomicFileMover.TryMoveWithoutOverwrite(partialPath, path) ? path : throw fileExistsError;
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
}
