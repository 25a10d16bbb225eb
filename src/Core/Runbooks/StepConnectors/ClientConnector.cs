using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>
/// The step is work of another machine, and the worker's own program is its client. That work does not end with the client, so the client tells what
/// became of it:
/// <list type="number">
/// <item>It has <see cref="TimeVariable"/>, and gives that limit to the other side where that takes one.</item>
/// <item>When the step's time is over or somebody stops it, the client's standard input ends. The client then has <see cref="StopLimit"/> to ask the
/// other side to stop and to hear its answer; after that it is killed.</item>
/// <item>It ends with one of the exit codes below, and its last line on standard error says in plain words what is known.</item>
/// </list>
/// Whatever else ends it (a kill, a crash) leaves the outcome <c>unknown</c>: nobody saw what the other side did.
/// </summary>
public abstract class ClientConnector : StepConnector
{
    /// <inheritdoc/>
    internal override bool LeavesFiles => false;

    /// <summary>Variable with the seconds that the step may take.</summary>
    public const string TimeVariable = "CAVRA_STEP_SECONDS";

    /// <summary>The other side did it.</summary>
    public const int Done = 0;

    /// <summary>The other side answered that it did not do it, or the answer is not the expected one. All that it did is known.</summary>
    public const int Refused = 1;

    /// <summary>The command was not understood; the plan has been checked, so this is a fault.</summary>
    public const int Misused = 2;

    /// <summary>The other side was never asked, so nothing happened.</summary>
    public const int NotAsked = 3;

    /// <summary>The other side was asked, and its answer did not come: it may have done it, or may still do it.</summary>
    public const int NoAnswer = 5;

    /// <summary>The other side confirmed that it ended the work before it was done, and that nothing of it goes on.</summary>
    public const int Ended = 6;

    /// <summary>What a client has to ask the other side to stop.</summary>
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
