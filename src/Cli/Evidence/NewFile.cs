using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>Saves evidence under a name that is free, or not at all.</summary>
internal static class NewFile
{
    /// <summary>Saves an answer of the API; answers the whole path.</summary>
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
            // Without its folder there is nothing to delete, and that would be an error of its own.
            if (File.Exists(part)) File.Delete(part);
        }
    }
}
