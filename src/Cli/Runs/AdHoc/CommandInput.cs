using System.Security.Cryptography;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Kubernetes.Typed;
using Cavra.Actors.Client.Models;
using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Cli.Runs.AdHoc;

/// <summary>Sends what one <c>cavra do</c> needs from this machine: standard input, and the files or the edit of a command for a cluster.</summary>
internal sealed class CommandInput(ApiCommandContext call, CommandOfHandRequest request, CommandSubmitter submitter)
{
    private PreparedUpload? _upload;

    internal bool HasData { get; private set; }

    /// <summary>Standard input that has stayed silent, or null.</summary>
    internal PipedInputReader? Idle { get; private set; }

    /// <summary>Adds the data to the request. Returns false if an edit has changed nothing.</summary>
    internal async Task<bool> TryAddAsync(bool readsStdin)
    {
        var isForCluster = KubeCommandPreparer.AppliesTo(request) && submitter.PausedRunId is null;
        var isDocument = isForCluster && KubeCommandPreparer.ReadsDocument(request.Command!);
        var piped = readsStdin ? await ReadAsync(isDocument) : PipedData.Empty;
        HasData = !piped.IsEmpty;
        if (isForCluster)
        {
            var preparer = new KubeCommandPreparer(call);
            if (!await preparer.TryPrepareAsync(request, submitter, isDocument && HasData ? piped.GetAll() : null))
                return false;
            await preparer.UploadAsync(request);
        }

        if (!isDocument)
            _upload = await piped.UploadAsync(call, request);
        if (call.Context.Wrapper is { } wrapper)
            wrapper.InputFingerprint = _upload?.Sha256 ?? Convert.ToHexString(SHA256.HashData(piped.Start));
        return true;
    }

    /// <summary>Discards the stored input of a run that has ended.</summary>
    internal Task ReleaseAsync() => _upload?.ReleaseAsync(call) ?? Task.CompletedTask;

    private async Task<PipedData> ReadAsync(bool isDocument)
    {
        var command = request.Command;
        var maxBytes = isDocument ? Actors.Kubernetes.LocalFiles.MaxUnpackedBytes : PipedInputReader.MaxBytes;
        var mayRead = command is null || StdinRules.MayReadStdin(command);
        if (!mayRead || PipedInputReader.StartIfRedirected(call.Context, maxBytes) is not { } reader)
            return PipedData.Empty;
        var piped = await reader.ReadStartAsync(
            () => command is null ? InputUse.Unlikely : StandardInputAnalyzer.Analyze(command),
            () => call.Printer.PrintStatus("waiting for standard input; to run the command without it, add --no-stdin"),
            call.CancellationToken);
        if (piped is not null)
            return piped;

        Idle = reader;
        call.Printer.PrintStatus("no data arrived on standard input, so the command runs without input; add --no-stdin to avoid waiting for it");
        return PipedData.Empty;
    }
}
