using Cavra.Actors.Domain.Sessions.Machine;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

public sealed class DeadlineCorrectorTests
{
    [Theory]
    [InlineData("queued")]
    [InlineData("offered")]
    [InlineData("declined")]
    [InlineData("running")]
    [InlineData("retrying")]
    public void Correct_WaitBeganAYearAhead_RestartsIt_AndLeavesOtherWaitsAlone(string wait)
    {
        var scenario = new SessionScenario(Steps(1, step => step with { MaxRetries = 1, RetryBackoffSeconds = 30 }));
        if (wait is "offered" or "declined") scenario.OfferWorker();
        if (wait is "declined") scenario.ReportFrame(scenario.CreateAck(accepted: false));
        if (wait is "running" or "retrying") scenario.AssignWorker();
        if (wait is "retrying") scenario.FailStep();
        var duration = DeadlineRules.GetNextDeadline(scenario.Current)!.Value.At - scenario.Now;
        var now = scenario.Now.AddYears(-1);

        var corrected = DeadlineCorrector.Correct(scenario.Current, now, Options);
        var untouched = DeadlineCorrector.Correct(scenario.Current, scenario.Now.AddHours(-1), Options);

        DeadlineRules.GetNextDeadline(corrected)!.Value.At.ShouldBe(now + duration);
        SessionScenario.SerializeState(untouched).ShouldBe(SessionScenario.SerializeState(scenario.Current));
    }
}
