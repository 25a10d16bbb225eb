using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.Watching;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Runs.AdHoc;

/// <summary>Runs a proven read whose output the CLI itself needs. It is an ordinary recorded run.</summary>
internal sealed class OutputReader(ApiCommandContext call, CommandSubmitter submitter)
{
    /// <summary>Whether standard error is dropped.</summary>
    internal bool IsQuiet { get; init; }

    /// <summary>Whether the command can be one that is not proven to only read.</summary>
    internal bool AllowsChanges { get; init; }

    /// <summary>Whether output that differs from what the command wrote is an error.</summary>
    internal bool NeedsIntactOutput { get; init; }

    /// <summary>Returns the standard output of each host, or null if the read would need an approval or cannot start.</summary>
    internal async Task<List<string>?> TryReadUnaskedAsync(CommandOfHandRequest request)
    {
        var preview = await submitter.PreviewAsync(call, request);
        return preview.Startable && preview.Steps.All(step => step.Gate.Automatic) ? await ReadAsync(request) : null;
    }

    /// <summary>Returns the standard output of each host.</summary>
    /// <exception cref="CliFailureException">The read was refused, or failed.</exception>
    internal async Task<List<string>> ReadAsync(CommandOfHandRequest request)
    {
        request.ReadOnly = AllowsChanges ? null : true;
        var session = await submitter.StartAsync(call, request);
        var run = new WatchedSession(session, 0);
        await using var shown = new RemoteCommandView(call, run, session);
        await using var view = new OutputCollector(IsQuiet ? null : shown);
        try
        {
            await new SessionEventWatcher(call, run, view, stopWhenPaused: true) { ShouldReloadCompletedRun = false }.WatchAsync();
        }
        catch (OperationCanceledException) when (call.CancellationToken.IsCancellationRequested)
        {
            await CommandInterrupter.InterruptAsync(call, session);
            throw;
        }

        if (run.State != "completed")
            throw new CliFailureException($"the read did not succeed. For details: {Terminal.CliExecutable.Name} run show {run.Id}");
        if (NeedsIntactOutput && view.FindDamage() is { } damage)
        {
            throw CliFailureException.WithCode(
                "output_not_intact", $"{damage}, so it was not kept. To get a file from a pod, use: kubectl cp POD:PATH FILE");
        }

        return [.. run.GetOrAddStep(1).HostStates.Keys.DefaultIfEmpty("").Select(host => view.Chunks.GetValueOrDefault(host)?.ToString() ?? "")];
    }

    private sealed class OutputCollector(SessionWatchView? shown) : SessionWatchView
    {
        private bool _isTruncated;
        private bool _isMasked;

        internal Dictionary<string, StringBuilder> Chunks { get; } = new(StringComparer.Ordinal);

        /// <summary>Returns how the output differs from what the command wrote, or null.</summary>
        internal string? FindDamage()
        {
            var output = string.Concat(Chunks.Values);
            if (_isTruncated)
                return "the output is too large";

            // The worker replaces NUL and invalid UTF-8 with this character.
            if (output.Contains('\uFFFD', StringComparison.Ordinal))
                return "the output is binary data";
            return _isMasked && output.Contains("***", StringComparison.Ordinal) ? "Cavra has masked a secret in the output" : null;
        }

        internal override void PrintStatus(string text) => shown?.PrintStatus(text);

        internal override void PrintEvent(SessionEvent envelope)
        {
            _isTruncated |= envelope.Payload.Truncated;
            _isMasked |= envelope.Payload.Redactions.Count > 0 || envelope.Payload.ChunkType == "status";
            if (envelope is not { Event: "execution.step.output", Payload: { ChunkType: "stdout" } chunk })
                shown?.PrintEvent(envelope);
            else if (!Chunks.TryAdd(chunk.Host, new(chunk.Data)))
                Chunks[chunk.Host].Append(chunk.Data);
        }
    }
}
