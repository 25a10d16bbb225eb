using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.AdHoc;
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
        request.Command = command + Actors.Runbooks.AdHocCommand.HelperComment;
        return await new OutputReader(call, remote.CreateSubmitter()).TryReadUnaskedAsync(request) ?? [];
    }
}
