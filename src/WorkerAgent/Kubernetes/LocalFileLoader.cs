using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Secrets;

namespace Cavra.Actors.WorkerAgent.Kubernetes;

/// <summary>Loads the archive of a command's local files, checks it against the approved hash, and masks the secrets in it.</summary>
internal static class LocalFileLoader
{
    private const UnixFileMode Executable = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    /// <exception cref="StepStartException">The archive is missing, differs or has anything but plain files.</exception>
    /// <exception cref="KubernetesRefusalException">A document is too large or too deeply nested.</exception>
    internal static async Task<byte[]> LoadAsync(LocalFiles files, StepExecution step, CancellationToken cancellationToken)
    {
        try
        {
            var archive = await step.CopyChunks!.LoadChunkAsync(1, cancellationToken);
            if (Convert.ToHexStringLower(SHA256.HashData(archive)) != files.Sha256)
                throw new StepStartException(StepReason.DigestMismatch, "the local files are not the ones in the request. Submit the command again");
            MaskSecrets(archive, await ReadEntriesAsync(archive, cancellationToken), step, cancellationToken);
            return archive;
        }
        catch (Exception error) when (error is OrchestratorClientException or InvalidDataException or IOException or FormatException)
        {
            throw new StepStartException(StepReason.SandboxError, $"cannot use the local files: {error.Message}");
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            throw new StepStartException(StepReason.Cancelled, "the step was stopped before it ran");
        }
    }

    private static async Task<Dictionary<string, byte[]>> ReadEntriesAsync(byte[] archive, CancellationToken cancellationToken)
    {
        var files = new Dictionary<string, byte[]>(StringComparer.Ordinal);
        await using var reader = new TarReader(new GZipStream(new MemoryStream(archive), CompressionMode.Decompress));
        var count = 0;
        var size = 0L;
        while (await reader.GetNextEntryAsync(copyData: false, cancellationToken) is { } entry)
        {
            var isInside = entry.Name.Split('/').All(name => name is not ("" or ".."));
            if (entry.EntryType != TarEntryType.RegularFile || !isInside || (entry.Mode & Executable) != UnixFileMode.None)
                throw new InvalidDataException("the archive can contain only regular files that are not executable, with relative paths");
            size += entry.Length;
            if (++count > LocalFiles.MaxFiles || size > LocalFiles.MaxUnpackedBytes)
                throw new InvalidDataException($"the limit is {LocalFiles.MaxFiles} files and {LocalFiles.MaxUnpackedBytes >> 20} MiB");
            var content = new byte[entry.Length];
            if (entry.DataStream is { } data)
                await data.ReadExactlyAsync(content, cancellationToken);
            files[entry.Name] = content;
        }

        return files;
    }

    private static void MaskSecrets(byte[] archive, Dictionary<string, byte[]> files, StepExecution step, CancellationToken cancellationToken)
    {
        foreach (var (key, value) in files.SelectMany(file => ListSecrets(file.Key, file.Value, cancellationToken)))
            step.Redactor.AddObservedValue(key, value);
        try
        {
            foreach (var value in KubeSecretFinder.ListFileSecrets(KubeCommandText.Format(step.Command), archive, files, cancellationToken))
                step.Redactor.AddObservedValue(value.Name, Encoding.UTF8.GetBytes(value.Text));
        }
        catch (FormatException error)
        {
            throw KubernetesRefusalException.ForBadRequest(error.Message);
        }
    }

    private static IEnumerable<SecretValue> ListSecrets(string name, byte[] content, CancellationToken cancellationToken)
    {
        var text = TextFileDecoder.DecodeLossy(content);
        var values = SecretValueReader.ReadManifests(text, cancellationToken);
        if (!name.StartsWith(LocalFiles.SecretPrefix, StringComparison.Ordinal))
            return values;

        // The file may be one for --from-env-file.
        var pairs = text.Split('\n').Select(line => line.TrimEnd('\r').Split('=', 2)).Where(pair => pair is [_, not ""]);
        return [.. values, new(Path.GetFileName(name), content), .. pairs.Select(pair => new SecretValue(pair[0], Encoding.UTF8.GetBytes(pair[1])))];
    }
}
