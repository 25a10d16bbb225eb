using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Redaction;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Kubernetes.Secrets;
using Cavra.Actors.WorkerAgent.ReversibleChanges;

namespace Cavra.Actors.WorkerAgent.Kubernetes;

/// <summary>Loads the archive of a command's local files, checks it against the approved hash, and masks the secrets in it.</summary>
internal static class LocalFileLoader
{
    private const UnixFileMode Executable = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    /// <exception cref="StepStartException">The archive is missing, differs or has anything but plain files.</exception>
    internal static async Task<byte[]> LoadAsync(LocalFiles files, StepExecution step, CancellationToken cancellationToken)
    {
        try
        {
            var archive = await step.CopyChunks!.LoadChunkAsync(1, cancellationToken);
            if (Convert.ToHexStringLower(SHA256.HashData(archive)) != files.Sha256)
                throw new StepStartException(StepReason.DigestMismatch, "the local files are not the ones in the request. Submit the command again");
            await CheckEntriesAsync(archive, step.Redactor);
            return archive;
        }
        catch (Exception error) when (error is OrchestratorClientException or InvalidDataException or IOException or FormatException)
        {
            throw new StepStartException(StepReason.SandboxError, $"cannot use the local files: {error.Message}");
        }
    }

    private static async Task CheckEntriesAsync(byte[] archive, Redactor redactor)
    {
        await using var reader = new TarReader(new GZipStream(new MemoryStream(archive), CompressionMode.Decompress));
        var count = 0;
        var size = 0L;
        while (await reader.GetNextEntryAsync(copyData: false, CancellationToken.None) is { } entry)
        {
            var isInside = entry.Name.Split('/').All(name => name is not ("" or ".."));
            if (entry.EntryType != TarEntryType.RegularFile || !isInside || (entry.Mode & Executable) != UnixFileMode.None)
                throw new InvalidDataException("the archive can contain only regular files that are not executable, with relative paths");
            size += entry.Length;
            if (++count > LocalFiles.MaxFiles || size > LocalFiles.MaxUnpackedBytes)
                throw new InvalidDataException($"the limit is {LocalFiles.MaxFiles} files and {LocalFiles.MaxUnpackedBytes >> 20} MiB");
            var content = new byte[entry.Length];
            if (entry.DataStream is { } data)
                await data.ReadExactlyAsync(content, CancellationToken.None);
            foreach (var (key, value) in ListSecrets(entry.Name, content))
                redactor.AddObservedValue(key, value);
        }
    }

    private static IEnumerable<SecretValue> ListSecrets(string name, byte[] content)
    {
        var text = Encoding.UTF8.GetString(content);
        var values = text.Split("\n---").Where(document => document.Contains("Secret", StringComparison.Ordinal))
            .SelectMany(SecretValueReader.ReadYaml);
        if (!name.StartsWith(LocalFiles.SecretPrefix, StringComparison.Ordinal))
            return values;

        // The file may be one for --from-env-file.
        var pairs = text.Split('\n').Select(line => line.TrimEnd('\r').Split('=', 2)).Where(pair => pair is [_, not ""]);
        return [.. values, new(Path.GetFileName(name), content), .. pairs.Select(pair => new SecretValue(pair[0], Encoding.UTF8.GetBytes(pair[1])))];
    }
}
