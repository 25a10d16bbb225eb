using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.Watching;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Investigations;

/// <summary>Runs a proven read whose output the CLI itself needs. It is an ordinary recorded run.</summary>
internal sealed class OutputReader(ApiCommandContext call, CommandSubmitter submitter)
{
    /// <summary>Whether standard error is dropped.</summary>
    internal bool IsQuiet { get; init; }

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
        request.ReadOnly = true;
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
        return [.. run.GetOrAddStep(1).HostStates.Keys.DefaultIfEmpty("").Select(host => view.Chunks.GetValueOrDefault(host)?.ToString() ?? "")];
    }

    private sealed class OutputCollector(SessionWatchView? shown) : SessionWatchView
    {
        internal Dictionary<string, StringBuilder> Chunks { get; } = new(StringComparer.Ordinal);

        internal override void PrintStatus(string text) => shown?.PrintStatus(text);

        internal override void PrintEvent(SessionEvent envelope)
        {
            if (envelope is not { Event: "execution.step.output", Payload: { ChunkType: "stdout" } chunk })
                shown?.PrintEvent(envelope);
            else if (!Chunks.TryAdd(chunk.Host, new(chunk.Data)))
                Chunks[chunk.Host].Append(chunk.Data);
        }
    }
}
