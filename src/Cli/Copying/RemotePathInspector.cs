using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.Watching;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Copying;

/// <summary>Examines paths with ordinary recorded reads as the SSH user, but only if policy lets those run without approval.</summary>
internal sealed class RemotePathInspector(ApiCommandContext call, RemoteFile remote)
{
    /// <summary>Returns the remote path as a plain absolute path. Only a host can resolve the home directory and <c>..</c>.</summary>
    internal async Task<string> GetAbsolutePathAsync()
    {
        if (remote.Path.Any(char.IsControl) || remote.Path is ['~', not '/', ..])
            throw new CliFailureException("a remote path cannot contain control characters or start with ~USER.", ExitCodes.Usage);
        var path = remote.Path.StartsWith('~') ? "." + remote.Path[1..] : remote.Path;
        var parts = path.Split('/').Where(part => part is not ("" or ".")).ToList();
        var unresolvedCount = parts.LastIndexOf("..") + 1;
        var directory = (path.StartsWith('/') ? "/" : "./") + string.Join('/', parts[..unresolvedCount]);
        if (directory != "/")
        {
            var outputs = await TryReadAsync($"readlink -f {ShellQuoting.Quote(directory)} || echo");
            if (outputs.Distinct(StringComparer.Ordinal).ToList() is not [['/', .., '\n'] line])
                throw new CliFailureException($"cannot resolve '{remote.Path}' on {remote.Hosts}. Write an absolute path without '..'.", ExitCodes.Usage);
            directory = line[..^1];
        }

        return "/" + string.Join('/', directory.Split('/', StringSplitOptions.RemoveEmptyEntries).Concat(parts[unresolvedCount..]));
    }

    /// <summary>Returns the status on each host, or nothing if it cannot be read.</summary>
    internal async Task<List<RemotePathStatus>> InspectAsync(string path)
    {
        var outputs = await TryReadAsync(RemotePathStatus.CreateCommand(path));
        return [.. outputs.Select(output => RemotePathStatus.Parse(path, output)).OfType<RemotePathStatus>()];
    }

    private async Task<List<string>> TryReadAsync(string command)
    {
        var request = (remote with { Become = null }).CreateRequest();
        request.Command = command;
        var preview = await remote.PreviewAsync(call, request);
        if (!preview.Startable || preview.Steps.Any(step => !step.Gate.Automatic))
            return [];
        var run = new WatchedSession(await remote.StartAsync(call, request), 0);
        await using var view = new OutputCollector(call);
        await new SessionEventWatcher(call, run, view, stopWhenPaused: true).WatchAsync();
        if (run.State == "completed")
            return [.. view.Outputs.Values];
        run.PrintSummary(call.Printer.PrintStatus);
        throw new CliFailureException($"cannot examine {remote.Hosts}:{remote.Path}, so nothing was copied.");
    }

    private sealed class OutputCollector(ApiCommandContext call) : SessionWatchView
    {
        internal Dictionary<string, string> Outputs { get; } = new(StringComparer.Ordinal);

        internal override void PrintStatus(string text) => call.Printer.PrintStatus(text);

        internal override void PrintEvent(SessionEvent envelope)
        {
            if (envelope is { Event: "execution.step.output", Payload: { ChunkType: "stdout" } chunk })
                Outputs[chunk.Host] = Outputs.GetValueOrDefault(chunk.Host) + chunk.Data;
        }
    }
}
