using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Policy;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Host;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Tests.StepConnectors;

/// <summary>Tests how the exit of a client process determines the outcome of the work that it started on a remote machine.</summary>
public sealed class RemoteClientConnectorTests
{
    [Theory]
    [InlineData("sql")]
    [InlineData("http")]
    [InlineData("mcp")]
    public void ClassifyFailure_ClientKilledOrCrashed_ReturnsUnknownOutcome(string connector)
    {
        var killed = new ConnectorExitResult(null, true, null, "");

        ClassifyFailure(connector, killed with { StopCause = StepStopCause.TimeLimit }).ShouldBe((StepOutcome.Unknown, StepReason.Timeout));
        ClassifyFailure(connector, killed with { StopCause = StepStopCause.Request }).ShouldBe((StepOutcome.Unknown, StepReason.Cancelled));
        ClassifyFailure(connector, new ConnectorExitResult(134, true, null, "")).ShouldBe((StepOutcome.Unknown, StepReason.ConnectionLost));
    }

    [Theory]
    [InlineData(RemoteClientConnector.ExitNotSent, StepStopCause.None, StepOutcome.NotRun, StepReason.Unreachable)]
    [InlineData(RemoteClientConnector.ExitNotSent, StepStopCause.Request, StepOutcome.NotRun, StepReason.Cancelled)]
    [InlineData(RemoteClientConnector.ExitNoResponse, StepStopCause.None, StepOutcome.Unknown, StepReason.ConnectionLost)]
    [InlineData(RemoteClientConnector.ExitNoResponse, StepStopCause.TimeLimit, StepOutcome.Unknown, StepReason.Timeout)]
    [InlineData(RemoteClientConnector.ExitAborted, StepStopCause.TimeLimit, StepOutcome.Failed, StepReason.Timeout)]
    [InlineData(RemoteClientConnector.ExitAborted, StepStopCause.Request, StepOutcome.Failed, StepReason.Cancelled)]
    public void ClassifyFailure_KnownExitCode_MapsToOutcomeAndReason(int exitCode, StepStopCause stopCause, StepOutcome outcome, StepReason reason) =>
        ClassifyFailure("sql", new ConnectorExitResult(exitCode, true, null, "first\nlast") { StopCause = stopCause }).ShouldBe((outcome, reason));

    [Theory]
    [InlineData(RemoteClientConnector.ExitSuccess)]
    [InlineData(RemoteClientConnector.ExitFailure)]
    public void ClassifyFailure_ResponseReceivedDespiteTimeout_ReturnsNull(int exitCode) =>
        ClassifyFailure("http", new ConnectorExitResult(exitCode, true, null, "") { StopCause = StepStopCause.TimeLimit }).ShouldBeNull();

    [Fact]
    public void ClassifyFailure_UnfinishedSystemdJob_ReturnsUnknownOutcome()
    {
        var exitResult = new ConnectorExitResult(null, true, null, "") { StopCause = StepStopCause.TimeLimit, UnfinishedWork = "systemctl restart web" };

        ClassifyFailure("host", exitResult).ShouldBe((StepOutcome.Unknown, StepReason.Timeout));
        ClassifyFailure("host", exitResult with { UnfinishedWork = null }).ShouldBeNull();
        new HostConnector().ClassifyFailure(CreateCall("host"), exitResult)!.Detail.ShouldContain("systemctl restart web");
    }

    private static (StepOutcome Outcome, StepReason Reason)? ClassifyFailure(string connector, ConnectorExitResult exitResult) =>
        StepConnectorRegistry.FindByName(connector)!.ClassifyFailure(CreateCall(connector), exitResult) is { } failure
            ? (failure.Outcome, failure.Reason)
            : null;

    private static ConnectorCall CreateCall(string connector)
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
