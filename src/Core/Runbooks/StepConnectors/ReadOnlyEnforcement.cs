using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>Restricts a step that policy classified as read-only, in case it reaches something that writes.</summary>
public static class ReadOnlyEnforcement
{
    /// <summary>Returns the command to execute. The SSH connector restricts its commands itself.</summary>
    public static StepCommand Apply(PlannedStep step, StepCommand command) =>
        !step.EnforceReadOnly ? command
        : StepConnectorTable.Of(step) switch
        {
            SqlConnector => command with { Argv = [SqlCall.ReadOnlyMarker, .. command.Argv] },
            ClientConnector or SshConnector => command,
            _ => ReadOnlyClientCalls.Restrict(command),
        };

    /// <summary>Whether a read-only step has anything to restrict.</summary>
    internal static bool HasEffect(PlannedStep step) => !step.Services.IsDefaultOrEmpty
        || ListCommands(step).Select(StepConnectorTable.Of(step).Judged).Any(ReadOnlyClientCalls.AreIn);

    private static IEnumerable<StepCommand> ListCommands(PlannedStep step) => new[] { step.Command, step.Rollback?.Command }.OfType<StepCommand>();
}
