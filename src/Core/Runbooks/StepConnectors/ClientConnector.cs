using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>
/// The base class for connectors whose work happens on a remote service, with the worker's own program as the client. The remote work can
/// outlive the client, so the client must report the outcome.
/// </summary>
/// <remarks>
/// The client reads its time limit from <see cref="TimeVariable"/> and passes it to the service if the service supports one. When the step
/// times out or is stopped, the client's standard input is closed. The client then has <see cref="StopLimit"/> to ask the service to stop
/// and receive a response, after which it is killed. It exits with one of the codes defined here, and its last line on standard error
/// summarizes what is known. If it ends in any other way, such as a kill or a crash, the outcome is <c>unknown</c>.
/// </remarks>
public abstract class ClientConnector : StepConnector
{
    /// <inheritdoc/>
    internal override bool LeavesFiles => false;

    /// <summary>The environment variable that holds the step's timeout, in seconds.</summary>
    public const string TimeVariable = "CAVRA_STEP_SECONDS";

    /// <summary>The remote service completed the operation.</summary>
    public const int Done = 0;

    /// <summary>The remote service reported a failure or returned an unexpected response. The outcome is fully known.</summary>
    public const int Refused = 1;

    /// <summary>The client could not parse its command. The plan was already validated, so this indicates a bug.</summary>
    public const int Misused = 2;

    /// <summary>The request was never sent, so nothing changed.</summary>
    public const int NotAsked = 3;

    /// <summary>The request was sent but no response arrived. The operation may have completed or may still be running.</summary>
    public const int NoAnswer = 5;

    /// <summary>The remote service confirmed that it aborted the operation and that no part of it is still running.</summary>
    public const int Ended = 6;

    /// <summary>The time that a client has to ask the remote service to stop before the client is killed.</summary>
    public static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(8);

    /// <inheritdoc/>
    public override ImmutableArray<OwnCapability> Offers => [new(Name)];

    /// <inheritdoc/>
    public override ImmutableArray<string> Capabilities(PlannedStep step) => [Name];

    /// <inheritdoc/>
    public override ConnectorLaunch Launch(ConnectorCall call) => new() { Argv = call.Command.Argv, IsWorkersOwn = true };

    /// <inheritdoc/>
    public override ConnectorFailure? Failure(ConnectorCall call, ConnectorEnd end)
    {
        var said = end.LastWords;
        return end.ExitCode switch
        {
            Done or Refused or Misused => null,
            NotAsked => new(
                StepOutcome.NotRun,
                end.EndedBy == StepStop.Request ? StepReason.Cancelled : StepReason.Unreachable,
                said ?? "the remote service could not be reached"),
            Ended => new(
                StepOutcome.Failed,
                end.EndedBy == StepStop.Request ? StepReason.Cancelled : StepReason.Timeout,
                said ?? "the remote service stopped the operation"),
            NoAnswer => Unknown(end, said ?? "the remote service did not respond"),
            null when end.EndedBy == StepStop.None => null,
            null => Unknown(end, "the remote service did not confirm in time that it stopped the operation"),
            { } code => Unknown(end, $"the client crashed (exit code {code})"),
        };
    }

    private static ConnectorFailure Unknown(ConnectorEnd end, string why) =>
        new(StepOutcome.Unknown, end.ReasonWhenUnknown, $"{why}; the outcome is unknown, and the operation may still be running");
}
