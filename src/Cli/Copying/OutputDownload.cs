using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Copying;

/// <summary>Delivers the redirected output of a command that does not write text. Like any download, it is exact and needs approval.</summary>
/// <param name="console">The context whose standard output gets the content.</param>
internal sealed class OutputDownload(ApiCommandContext call, CliContext console)
{
    /// <summary>Returns whether the request can be a download, and its output may need one.</summary>
    internal bool MayApply(CommandOfHandRequest request)
    {
        var hosts = request.Hosts?.ToList() ?? [];
        var hasOneTarget = hosts is [var host] ? !host.AsSpan().ContainsAny("=*?, ") : hosts.Count == 0 && request.Target is not null;
        return console.OpenOutput is not null && hasOneTarget
            && request is { Command: { } text, Rollback: null, NoRollback: null, Guard: null, Folder: null }
            && ByteOutputFinder.Find(text) != OutputForm.Text;
    }

    /// <summary>Makes the request a download. Returns false if its output must stay ordinary, masked text.</summary>
    internal async Task<bool> TryAddAsync(CommandOfHandRequest request, CommandSubmitter submitter)
    {
        if (!MayApply(request))
            return false;

        // An object may be text, which must not cost an approval that the command would not need.
        if (ByteOutputFinder.Find(request.Command!) == OutputForm.StoredObject
            && (await submitter.PreviewAsync(call, request)).Steps.All(step => step.Verdict == "allow"))
            return false;

        var download = new CommandOfHandRequest();
        request.CopyTo(download);
        AddField(download);
        try
        {
            await submitter.PreviewAsync(call, download);
        }
        catch (CliFailureException error) when (ApiError.IsAnyOf(error.Code, ApiError.Forbidden, ApiError.ValidationFailed))
        {
            // An AI agent gets no unmasked output.
            return false;
        }

        AddField(request);
        return true;
    }

    /// <summary>Waits for the run, and writes its download. Returns the exit code.</summary>
    internal async Task<int> WatchAndWriteAsync(SessionView run, PipedInputReader? idleStdin)
    {
        // The run's own standard output has the size and the hash.
        var quiet = call.Context with { Out = TextWriter.Null };
        var exitCode = await DoCommand.WatchCommandAsync(call with { Context = quiet, Printer = new(quiet, isJson: false) }, run, idleStdin);
        if (exitCode == ExitCodes.Ok)
            await WriteAsync(run.SessionId);
        return exitCode;
    }

    /// <summary>Writes the download of a completed run to standard output.</summary>
    internal async Task WriteAsync(long run)
    {
        var resource = $"{call.Client.Executions[run].Path}/download";
        var file = await call.Api.SendAsync<ApiValue>(new(HttpMethod.Get, resource), call.CancellationToken);
        var size = file["size"].Number ?? 0;
        var chunks = new ChunkClient(call);
        using var progress = new CopyProgressPrinter(call.Context, "output", size);
        try
        {
            await using var output = console.OpenOutput!();
            if (await chunks.ReceiveAsync(resource, output, size, progress) != file["sha256"].Text)
                throw CliFailureException.WithCode("output_not_intact", "the output does not match its hash. Do not use it as a copy of the data.");
        }
        catch (IOException error)
        {
            throw CliFailureException.WithCode(
                "output_not_intact", $"cannot write the output: {error.Message} To save it without another approval: {CliExecutable.Name} cp --run {run} FILE");
        }

        await chunks.DiscardAsync(resource);
    }

    private static void AddField(CommandOfHandRequest request) =>
        request.Set("download", ApiValue.FromProperties([new("path", Sessions.FileCopy.OutputPath)]));
}
