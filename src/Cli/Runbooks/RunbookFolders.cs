using System.Net.Http.Headers;
using System.Security.Cryptography;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>Folders that go with the steps of a runbook: each is stored as one archive, right before the runbook.</summary>
internal static class RunbookFolders
{
    /// <summary>Stores them.</summary>
    /// <param name="paths">As the runbook names them.</param>
    /// <param name="beside">The folder of the runbook's file.</param>
    /// <returns>What the runbook's request says of them.</returns>
    internal static async Task<string> Store(ApiClient api, IReadOnlyList<string> paths, string beside, CancellationToken cancellationToken)
    {
        var query = new StringBuilder();
        foreach (var path in paths)
        {
            var archive = Pack(path, beside);
            using var body = new ByteArrayContent(archive) { Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream") } };
            await api.SendAsync(HttpMethod.Post, "/api/v1/input-files?name=folder.tar", body, cancellationToken);
            var digest = Convert.ToHexStringLower(SHA256.HashData(archive));
            query.Append(query.Length == 0 ? '?' : '&').Append("folder=").Append(Uri.EscapeDataString($"{path}:{digest}"));
        }

        return query.ToString();
    }

    private static byte[] Pack(string path, string beside)
    {
        try
        {
            return PackedFolder.Pack(Path.GetFullPath(path, beside), InputFile.MaxBytes);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CliFailureException($"folder {path}: {error.Message}", ExitCodes.Usage);
        }
    }
}
