using Cavra.Actors.Policy;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Host;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.StepConnectors;

/// <summary>What the end of a client means for the work that it began on another machine.</summary>
public sealed class ClientConnectorTests
{
    [Theory]
    [InlineData("sql")]
    [InlineData("http")]
    [InlineData("mcp")]
    public void Client_KilledOrCrashed_LeavesTheOutcomeOpen(string connector)
    {
        var killed = new ConnectorEnd(null, true, null, "");

        Failure(connector, killed with { EndedBy = StepStop.TimeLimit }).ShouldBe((StepOutcome.Unknown, StepReason.Timeout));
        Failure(connector, killed with { EndedBy = StepStop.Request }).ShouldBe((StepOutcome.Unknown, StepReason.Cancelled));
        Failure(connector, new ConnectorEnd(134, true, null, "")).ShouldBe((StepOutcome.Unknown, StepReason.ConnectionLost));
    }

    [Theory]
    [InlineData(ClientConnector.NotAsked, StepStop.None, StepOutcome.NotRun, StepReason.Unreachable)]
    [InlineData(ClientConnector.NotAsked, StepStop.Request, StepOutcome.NotRun, StepReason.Cancelled)]
    [InlineData(ClientConnector.NoAnswer, StepStop.None, StepOutcome.Unknown, StepReason.ConnectionLost)]
    [InlineData(ClientConnector.NoAnswer, StepStop.TimeLimit, StepOutcome.Unknown, StepReason.Timeout)]
    [InlineData(ClientConnector.Ended, StepStop.TimeLimit, StepOutcome.Failed, StepReason.Timeout)]
    [InlineData(ClientConnector.Ended, StepStop.Request, StepOutcome.Failed, StepReason.Cancelled)]
    public void Client_ThatSaysWhatItKnows_IsBelieved(int code, StepStop stop, StepOutcome outcome, StepReason reason) =>
        Failure("sql", new ConnectorEnd(code, true, null, "first\nlast") { EndedBy = stop }).ShouldBe((outcome, reason));

    [Theory]
    [InlineData(ClientConnector.Done)]
    [InlineData(ClientConnector.Refused)]
    public void Client_ThatHadAnAnswer_IsJudgedByIt_AlsoWhenTheTimeWasOver(int code) =>
        Failure("http", new ConnectorEnd(code, true, null, "") { EndedBy = StepStop.TimeLimit }).ShouldBeNull();

    [Fact]
    public void ServiceManagersJob_OutlivesTheStep()
    {
        var end = new ConnectorEnd(null, true, null, "") { EndedBy = StepStop.TimeLimit, GoesOn = "systemctl restart web" };

        Failure("host", end).ShouldBe((StepOutcome.Unknown, StepReason.Timeout));
        Failure("host", end with { GoesOn = null }).ShouldBeNull();
        new HostConnector().Failure(Call("host"), end)!.Detail.ShouldContain("systemctl restart web");
    }

    private static (StepOutcome Outcome, StepReason Reason)? Failure(string connector, ConnectorEnd end) =>
        StepConnectorTable.Find(connector)!.Failure(Call(connector), end) is { } failure ? (failure.Outcome, failure.Reason) : null;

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
