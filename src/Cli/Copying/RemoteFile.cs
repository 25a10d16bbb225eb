using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Copying;

/// <summary>The remote end of a copy, and the investigation that records it.</summary>
/// <param name="Hosts">A host name. An upload also accepts selectors, separated by spaces.</param>
/// <param name="Path">A path that is absolute, or relative to the SSH user's home.</param>
internal sealed record RemoteFile(string Hosts, string Path)
{
    internal string? Become { get; init; }

    internal string? Ticket { get; init; }

    internal string? Environment { get; init; }

    internal string? Reason { get; init; }

    /// <summary>Parses <c>HOST:PATH</c>. As in scp, a slash before the first colon makes the operand local, for which the result is null.</summary>
    internal static RemoteFile? Parse(string operand, bool hasDriveLetters)
    {
        if (operand.Split(':', 2) is not [{ Length: > 0 } host, var path] || host.AsSpan().ContainsAny('/', '\\'))
            return null;
        if (host.Split('@') is [var user, var name])
        {
            throw new CliFailureException($"the inventory sets the SSH user. Write {ShellQuoting.Quote($"{name}:{path}")}, "
                + $"and add --become {ShellQuoting.Quote(user)} if necessary.", ExitCodes.Usage);
        }

        return hasDriveLetters && host.Length == 1 ? null : new(host, path);
    }

    internal CommandOfHandRequest CreateRequest() => new() { Hosts = Hosts.Split(' ', StringSplitOptions.RemoveEmptyEntries), Become = Become };

    internal CommandSubmitter CreateSubmitter() => new(Ticket, Environment);

    internal Task<SessionView> StartAsync(ApiCommandContext call, CommandOfHandRequest request) => CreateSubmitter().StartAsync(call, request);

    internal Task<PreviewSheet> PreviewAsync(ApiCommandContext call, CommandOfHandRequest request) => CreateSubmitter().PreviewAsync(call, request);

    /// <summary>Fails if the server would refuse the transfer.</summary>
    internal static async Task CheckAsync(ApiCommandContext call, CommandOfHandRequest request, CommandSubmitter submitter)
    {
        if ((await submitter.PreviewAsync(call, request)).Problems is [var problem, ..])
            throw CliFailureException.WithCode(problem.Code, problem.Detail);
    }
}
