using Cavra.Actors.Hosts.Changes;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.HostStepTestData;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

public class RestoreDeadlineTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Rollback_StepHasAShortTimeout_WaitsLongerOnlyForARestore(bool isAutomatic)
    {
        var step = WithThreeHosts(WithRollback(Step(1))) with { HostChange = new() };
        step = step with { Rollback = step.Rollback! with { Automatic = isAutomatic, TimeoutSeconds = 5 } };
        var scenario = new SessionScenario(Plan(step)).AssignWorker();
        ReportHostProgress(scenario, 1, ("web-1", StepState.Failed, StepOutcome.Failed));

        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, 1));

        scenario.State.ShouldBe(SessionState.Rollback);
        (scenario.Current.Run!.ResultTimeout.TotalSeconds > HostChangeScript.MinRestoreTimeoutSeconds).ShouldBe(isAutomatic);
    }
}
