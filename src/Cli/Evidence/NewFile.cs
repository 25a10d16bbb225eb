using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>Downloads evidence to a new file. Never overwrites an existing file or leaves a partial one.</summary>
internal static class NewFile
{
    /// <summary>Downloads an API response to a new file and returns the file's full path.</summary>
    internal static async Task<string> Save(ApiCall call, string name, string from)
    {
        var path = Path.GetFullPath(name, call.Context.CurrentDirectory);
        var taken = new CliFailureException($"{path} exists. Evidence is never overwritten, so choose another file name.", ExitCodes.Usage);
        if (File.Exists(path)) throw taken;
        var part = path + ".part";
        try
        {
            await call.Api.CopyAsync(from, () => new FileStream(part, FileMode.Create, FileAccess.Write), call.Stop);
            return NewName.TryGive(part, path) ? path : throw taken;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliFailureException($"cannot write {path}: {e.Message}");
        }
        finally
        {
            // Check first, because deleting throws if the parent directory does not exist.
            if (File.Exists(part)) File.Delete(part);
        }
    }
}
