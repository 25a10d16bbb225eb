using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>
/// The base class for connectors whose work happens on a remote service, with the worker's own program as the client. The remote work can
/// outlive the client, so the client must report the outcome.
/// </summary>
/// <remarks>
/// The client reads its time limit from <see cref="TimeoutVariable"/> and passes it to the service if the service supports one. When the step
/// times out or is stopped, the client's standard input is closed. The client then has <see cref="StopTimeout"/> to ask the service to stop
/// and receive a response, after which it is killed. It exits with one of the codes defined here, and its last line on standard error
/// summarizes what is known. If it ends in any other way, such as a kill or a crash, the outcome is <c>unknown</c>.
/// </remarks>
public abstract class RemoteClientConnector : StepConnector
{
    /// <inheritdoc/>
    internal override bool SupportsArtifacts => false;

    /// <inheritdoc/>
    internal override bool HasFileAccess => false;

    /// <summary>The environment variable that holds the step's timeout, in seconds.</summary>
    public const string TimeoutVariable = "CAVRA_STEP_SECONDS";

    /// <summary>The remote service completed the operation.</summary>
    public const int ExitSuccess = 0;

    /// <summary>The remote service reported a failure or returned an unexpected response. The outcome is fully known.</summary>
    public const int ExitFailure = 1;

    /// <summary>The client could not parse its command. The plan was already validated, so this indicates a bug.</summary>
    public const int ExitUsageError = 2;

    /// <summary>The request was never sent, so nothing changed.</summary>
    public const int ExitNotSent = 3;

    /// <summary>The request was sent but no response arrived. The operation may have completed or may still be running.</summary>
    public const int ExitNoResponse = 5;

    /// <summary>The remote service confirmed that it aborted the operation and that no part of it is still running.</summary>
    public const int ExitAborted = 6;

    /// <summary>The time that a client has to ask the remote service to stop before the client is killed.</summary>
    public static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(8);

    /// <inheritdoc/>
    public override ImmutableArray<BuiltInCapability> BuiltInCapabilities => [new(Name)];

    /// <inheritdoc/>
    public override ImmutableArray<string> GetRequiredCapabilities(PlannedStep step) => [Name];

    /// <inheritdoc/>
    internal override StepCommand RestrictToReadOnly(StepCommand command) => command;

    /// <inheritdoc/>
    public override ConnectorLaunch CreateLaunch(ConnectorCall call) => new() { Argv = call.Command.Argv, UsesWorkerExecutable = true };

    /// <summary>Replaces the placeholders of secret inputs. The client calls it, so that its own arguments never contain a value.</summary>
    public string[] RevealSecrets(string[] arguments, Func<string, string> getVariable) =>
    [
        .. arguments.Select((word, index) => string.Concat(
            SecretPlaceholder.ConvertPieces(word, text => text, variable => EncodeSecret(arguments, index, getVariable(variable))))),
    ];

    /// <summary>Returns a secret as it must be written in the argument at this index.</summary>
    protected abstract string EncodeSecret(string[] arguments, int index, string value);

    /// <inheritdoc/>
    public override (int? ExitCode, RemainingChanges Changes) DecodeExitCode(int? exitCode)
    {
        var changes = Array.Find(Enum.GetValues<RemainingChanges>(), value => exitCode - (int)value is ExitFailure or ExitAborted);
        return (exitCode - (int)changes, changes);
    }

    /// <inheritdoc/>
    public override ConnectorFailure? ClassifyFailure(ConnectorCall call, ConnectorExitResult exit)
    {
        var lastError = exit.LastOutputLine;
        return exit.ExitCode switch
        {
            ExitSuccess or ExitFailure or ExitUsageError => null,
            ExitNotSent => new(
                StepOutcome.NotRun,
                exit.StopCause == StepStopCause.Request ? StepReason.Cancelled : StepReason.Unreachable,
                lastError ?? "the remote service could not be reached"),
            ExitAborted => new(
                StepOutcome.Failed,
                exit.StopCause == StepStopCause.Request ? StepReason.Cancelled : StepReason.Timeout,
                lastError ?? "the remote service stopped the operation"),
            ExitNoResponse => CreateUnknownOutcomeFailure(exit, lastError ?? "the remote service did not respond"),
            null when exit.StopCause == StepStopCause.None => null,
            null => CreateUnknownOutcomeFailure(exit, "the remote service did not confirm in time that it stopped the operation"),
            { } code => CreateUnknownOutcomeFailure(exit, $"the client crashed (exit code {code})"),
        };
    }

    private static ConnectorFailure CreateUnknownOutcomeFailure(ConnectorExitResult end, string reason) =>
        new(StepOutcome.Unknown, end.ReasonWhenUnknown, $"{reason}; the outcome is unknown, and the operation may still be running");
}
