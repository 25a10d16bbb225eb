using Cavra.Actors.Policy;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Host;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.StepConnectors;

/// <summary>Tests how the exit of a client process determines the outcome of the work that it started on a remote machine.</summary>
public sealed class ClientConnectorTests
{
    [Theory]
    [InlineData("sql")]
    [InlineData("http")]
    [InlineData("mcp")]
    public void Client_KilledOrCrashed_LeavesTheOutcomeOpen(string connector)
    {
        var killed = new ConnectorExitResult(null, true, null, "");

        Failure(connector, killed with { StopCause = StepStopCause.TimeLimit }).ShouldBe((StepOutcome.Unknown, StepReason.Timeout));
        Failure(connector, killed with { StopCause = StepStopCause.Request }).ShouldBe((StepOutcome.Unknown, StepReason.Cancelled));
        Failure(connector, new ConnectorExitResult(134, true, null, "")).ShouldBe((StepOutcome.Unknown, StepReason.ConnectionLost));
    }

    [Theory]
    [InlineData(RemoteClientConnector.ExitNotSent, StepStopCause.None, StepOutcome.NotRun, StepReason.Unreachable)]
    [InlineData(RemoteClientConnector.ExitNotSent, StepStopCause.Request, StepOutcome.NotRun, StepReason.Cancelled)]
    [InlineData(RemoteClientConnector.ExitNoResponse, StepStopCause.None, StepOutcome.Unknown, StepReason.ConnectionLost)]
    [InlineData(RemoteClientConnector.ExitNoResponse, StepStopCause.TimeLimit, StepOutcome.Unknown, StepReason.Timeout)]
    [InlineData(RemoteClientConnector.ExitAborted, StepStopCause.TimeLimit, StepOutcome.Failed, StepReason.Timeout)]
    [InlineData(RemoteClientConnector.ExitAborted, StepStopCause.Request, StepOutcome.Failed, StepReason.Cancelled)]
    public void Client_ThatSaysWhatItKnows_IsBelieved(int code, StepStopCause stop, StepOutcome outcome, StepReason reason) =>
        Failure("sql", new ConnectorExitResult(code, true, null, "first\nlast") { StopCause = stop }).ShouldBe((outcome, reason));

    [Theory]
    [InlineData(RemoteClientConnector.ExitSuccess)]
    [InlineData(RemoteClientConnector.ExitFailure)]
    public void Client_ThatHadAnAnswer_IsJudgedByIt_AlsoWhenTheTimeWasOver(int code) =>
        Failure("http", new ConnectorExitResult(code, true, null, "") { StopCause = StepStopCause.TimeLimit }).ShouldBeNull();

    [Fact]
    public void ServiceManagersJob_OutlivesTheStep()
    {
        var end = new ConnectorExitResult(null, true, null, "") { StopCause = StepStopCause.TimeLimit, UnfinishedWork = "systemctl restart web" };

        Failure("host", end).ShouldBe((StepOutcome.Unknown, StepReason.Timeout));
        Failure("host", end with { UnfinishedWork = null }).ShouldBeNull();
        new HostConnector().ClassifyFailure(Call("host"), end)!.Detail.ShouldContain("systemctl restart web");
    }

    private static (StepOutcome Outcome, StepReason Reason)? Failure(string connector, ConnectorExitResult end) =>
        StepConnectorRegistry.FindByName(connector)!.ClassifyFailure(Call(connector), end) is { } failure ? (failure.Outcome, failure.Reason) : null;

    private static ConnectorCall Call(string connector)
    {
        var command = new StepCommand { Argv = ["x"] };
        var step = new PlannedStep
        {
            Number = 1,
            Name = connector,
            Phase = StepPhase.Main,
            Command = command,
            Connector = connector,
            SandboxProfile = "dev-flex",
            Decision = new PolicyDecision { Verdict = Verdict.Allow, Reason = "", Revision = "" },
            Digest = "",
        };
        return new ConnectorCall(step, command, null, "n0nce");
    }
}
