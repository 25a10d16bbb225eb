using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.HostChanges;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Cli.Investigations;

/// <summary>Checks on the hosts, before anyone is asked, whether the automatic rollback of a command can work.</summary>
internal static class RollbackChecker
{
    internal static HostCommandEffects Analyze(CommandOfHandRequest request) =>
        HostCommandAnalyzer.AnalyzeTyped(request.Command ?? "", request.Cwd, request.Become);

    /// <summary>Returns whether Cavra knows all changes of a command whose rollback is left to it.</summary>
    internal static bool AppearsRestorable(CommandOfHandRequest request) =>
        request is { Hosts: not null, Rollback: null, NoRollback: null }
        && Analyze(request) is { Problem: null } effects
        && effects.Operations.Any(operation => operation.Kind != HostOperationKind.EnterDirectory);

    /// <summary>Returns whether a command's rollback is left to Cavra, and depends on patterns or trees that its hosts must check.</summary>
    internal static bool IsExpandedOnHost(CommandOfHandRequest request) => request is { Hosts: not null, Rollback: null, NoRollback: null }
        && HostCommandAnalyzer.AnalyzeTypedForUndo(request.Command ?? "", request.Cwd, request.Become) is { Problem: null, IsExpandedOnHost: true };

    /// <summary>Returns whether the command may change a tree that the server can restore. Older ones take the keyword for a command.</summary>
    internal static async Task<bool> CanRestoreTreesAsync(ApiCommandContext call, CommandSubmitter submitter, CommandOfHandRequest request)
    {
        var mayMoveDirectory = AppearsRestorable(request) && Analyze(request).Operations.Any(operation => operation.KeepsSourceLink);
        if (!mayMoveDirectory && !IsExpandedOnHost(request))
            return false;
        var trial = new CommandOfHandRequest();
        request.CopyTo(trial);
        trial.Rollback = AutomaticRollback.OptionalKeyword;
        var preview = await submitter.PreviewAsync(call, trial);
        return preview.Startable && preview.Steps.Any(step => step.Rollback.Automatic);
    }

    /// <summary>Marks a command as "cannot be undone" if a host would refuse the rollback that the server infers.</summary>
    internal static async Task DeclineImpossibleRollbackAsync(ApiCommandContext call, CommandSubmitter submitter, CommandOfHandRequest request)
    {
        try
        {
            if (AppearsRestorable(request) && (await submitter.PreviewAsync(call, request)).Steps.Any(step => step.Rollback.Automatic))
                request.NoRollback = await FindObstacleAsync(call, submitter, request, [], await CanRestoreTreesAsync(call, submitter, request));
        }
        catch (CliFailureException)
        {
            // Starting the command reports the refusal.
        }

        if (request.NoRollback is { } reason)
            call.Printer.PrintStatus($"cannot be undone: {reason}");
    }

    /// <summary>Returns why a host could not undo the command. Returns null if all can, or if finding out would cost an approval.</summary>
    internal static async Task<string?> FindObstacleAsync(
        ApiCommandContext call, CommandSubmitter submitter, CommandOfHandRequest request, IEnumerable<CommandOfHandRequest> earlier,
        bool restoresTrees)
    {
        var finder = new SaveObstacleFinder(Analyze(request).Operations, [.. earlier.SelectMany(other => Analyze(other).Operations)])
        {
            CanRestoreDirectories = restoresTrees,
        };
        try
        {
            var read = new CommandOfHandRequest { Hosts = request.Hosts, Command = finder.CreateCommand() };
            var outputs = await new OutputReader(call, submitter).TryReadUnaskedAsync(read);
            return outputs?.Select(finder.FindObstacle).FirstOrDefault(obstacle => obstacle is not null);
        }
        catch (CliFailureException)
        {
            // The command itself reports a server or host that cannot be used.
            return null;
        }
    }
}
