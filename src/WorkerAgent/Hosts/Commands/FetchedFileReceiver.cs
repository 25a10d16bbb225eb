using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Keeping;

namespace Cavra.Actors.WorkerAgent.Hosts.Commands;

/// <summary>
/// Saves the files that a multi-host process sends on its standard output as artifacts. The process waits for the answer, so it does not
/// continue before a file is stored. The content arrives in the stream because a running sandbox could swap a shared file for a link.
/// </summary>
/// <remarks>
/// A file consists of the events <c>{host, name, size}</c>, any number of <c>{data}</c> in base64, and <c>{end}</c>. The first and the last
/// are answered with a line on standard input, which is empty or contains the reason that the file cannot be saved.
/// </remarks>
internal sealed class FetchedFileReceiver(StepExecution step, ImmutableArray<PlannedHost> hosts, StepOutputPump pump) : IDisposable
{
    private readonly Dictionary<string, ImmutableArray<KeptFile>> _saved = new(StringComparer.Ordinal);
    private IncomingFile? _incoming;

    internal ImmutableArray<KeptFile> GetSavedFiles(string host) => _saved.GetValueOrDefault(host);

    /// <summary>Handles one event, and answers it if the process is waiting.</summary>
    internal async Task HandleEventAsync(ReadOnlyMemory<byte> json, Stream input, CancellationToken cancellationToken)
    {
        var isChunk = json.Span.StartsWith("{\"data\""u8);
        string? problem;
        try
        {
            using var document = JsonDocument.Parse(json);
            problem = step.Uploader is { } uploader ? await ProcessEventAsync(uploader, document.RootElement, cancellationToken) : null;
        }
        catch (Exception error) when (error is OrchestratorClientException or IOException or UnauthorizedAccessException or OperationCanceledException
            or JsonException or InvalidOperationException or FormatException or KeyNotFoundException)
        {
            problem = $"{_incoming?.File.Name ?? "a fetched file"} was not saved: {error.Message}";
        }

        if (problem is not null)
            DiscardIncomingFile();
        if (!isChunk)
            await AnswerAsync(input, step.Redactor.MaskText(problem ?? "").ReplaceLineEndings(" "));
    }

    public void Dispose() => DiscardIncomingFile();

    private async Task<string?> ProcessEventAsync(ArtifactUploader uploader, JsonElement fields, CancellationToken cancellationToken)
    {
        if (fields.TryGetProperty("name", out var name))
        {
            var file = new PendingArtifact(name.GetString() ?? "", uploader.CreateStagingPath(), fields.GetProperty("size").GetInt64());
            return await StartFileAsync(uploader, fields.GetProperty("host").GetString(), file, cancellationToken);
        }

        if (_incoming is not { } incoming)
            return "a fetched file was not saved: it changed while it was read, or the worker's disk is full";
        if (!fields.TryGetProperty("data", out var data))
            return await FinishFileAsync(uploader, incoming, cancellationToken);
        var chunk = data.GetBytesFromBase64();
        if (incoming.Content.Length + chunk.Length > incoming.File.Size)
            throw new IOException("it grew while it was read");
        await incoming.Content.WriteAsync(chunk, cancellationToken);
        return null;
    }

    private async Task<string?> StartFileAsync(ArtifactUploader uploader, string? host, PendingArtifact file, CancellationToken cancellationToken)
    {
        DiscardIncomingFile();
        if (host is null || !hosts.Any(h => h.Name == host) || !KeptFile.IsValidName(file.Name))
            return "a fetched file was not saved: its host or its name is invalid";
        if (ListOtherFiles(host, file.Name).Length >= KeptFile.MaxFiles)
            return $"{file.Name} was not saved: a step can save at most {KeptFile.MaxFiles} files for each host. Fetch them as one archive";
        if (await uploader.CheckQuotaAsync([file], cancellationToken) is { } problem)
            return problem;
        _incoming = new(host, file, new FileStream(file.Path, FileMode.CreateNew, FileAccess.Write, FileShare.Read, bufferSize: 0));
        return null;
    }

    private async Task<string?> FinishFileAsync(ArtifactUploader uploader, IncomingFile incoming, CancellationToken cancellationToken)
    {
        var (host, file, content) = incoming;
        if (content.Length != file.Size)
            throw new IOException("it shrank while it was read");
        var (artifacts, problem) = await uploader.UploadFilesAsync([file], step.Redactor, cancellationToken);
        if (problem is not null)
            return problem;
        DiscardIncomingFile();
        _saved[host] = ListOtherFiles(host, file.Name).AddRange(artifacts);
        // Report the file now, so that the run lists it even if the worker is lost before the host has finished.
        await pump.ReportHostProgressAsync([new HostProgress { Host = host, State = StepState.Running, KeptFiles = _saved[host] }]);
        await pump.WriteStatusAsync($"{host}: saved artifact {file.Name}, {ArtifactUploader.FormatSize(file.Size)}, SHA-256 {artifacts[0].Sha256}\n");
        return null;
    }

    /// <summary>A file that is fetched again replaces the earlier copy, as it does on disk.</summary>
    private ImmutableArray<KeptFile> ListOtherFiles(string host, string name) => _saved.GetValueOrDefault(host, []).RemoveAll(f => f.Name == name);

    private static async Task AnswerAsync(Stream input, string answer)
    {
        try
        {
            await input.WriteAsync(Encoding.UTF8.GetBytes(answer + "\n"));
            await input.FlushAsync();
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException)
        {
            // The step is being stopped. The process sees the end of its input instead.
        }
    }

    private void DiscardIncomingFile()
    {
        if (_incoming is not { } incoming)
            return;
        _incoming = null;
        incoming.Content.Dispose();
        File.Delete(incoming.File.Path);
    }

    private sealed record IncomingFile(string Host, PendingArtifact File, FileStream Content);
}
