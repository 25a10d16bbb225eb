using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>Reads a request's <c>wrapped</c> field.</summary>
internal static class WrappedCommandReader
{
    private const string Field = "wrapped";

    /// <param name="isTyped">Whether the request names neither a runbook nor a notebook's block.</param>
    public static AdHocCommand ReadInto(AdHocCommand command, JsonBody body, bool isTyped)
    {
        const string Description = "Run the commands as ssh or kubectl would: without 'set -eu', and without a rollback after an exit code";
        if (body.Flag(Field, Description) != true)
            return command;
        if (!isTyped || command.PausesOnFailure || !command.GetAllCommands().All(IsPlain))
            body.Fail(Field, "requires 'hosts' or 'cluster', and cannot be combined with 'runbook_id', 'block', 'shell', 'rollback' or 'pause_on_failure'");
        return command with { IsWrapped = true, Then = [.. command.Then.Select(next => next with { IsWrapped = true })] };
    }

    private static bool IsPlain(AdHocCommand command) => command is { Shell: null, Database: null }
        && (command.Rollback is null || command.IsRollbackDefault) && (command.Cluster is not null || !command.Hosts.IsEmpty);
}
