using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Tests.Sessions;

public sealed class SqlFailureEffectTests
{
    private const string Change = "sql: 'UPDATE t SET n = 1 WHERE id = 2'";
    private const string Written = "rollback: {sql: 'UPDATE t SET n = 0 WHERE id = 2'}";

    [Fact]
    public void RowsDifferFromThePreview_PausesAsTheRequestSays()
    {
        var run = Start($"{{database: postgresql, {Change}, preview: auto, rollback: auto}}");
        var preview = run.Scenario.Current.Plan.Steps[0];
        Report(run, run.Scenario.CreateResult(StepOutcome.Succeeded, 0) with { Outputs = [new(preview.Outputs[0].Name, "digest;1;t")] });
        var effect = Approve(run);

        Report(run, run.Scenario.CreateResult(StepOutcome.Failed, 1) with { Reason = StepReason.DigestMismatch, IsUnchanged = true });

        effect.ShouldMention("rolls back ... no longer matches its preview ... pauses");
        run.Scenario.State.ShouldBe(SessionState.Paused);
    }

    [Fact]
    public void MySqlKeepsAChange_PausesAsTheRequestSays()
    {
        var run = Start($"{{database: mariadb, {Change}, {Written}}}");
        var effect = Approve(run);

        Report(run, run.Scenario.CreateResult(StepOutcome.Failed, 1) with { IsPartial = true });

        effect.ShouldMention("rolls back ... the server cannot roll back ... pauses");
        run.Scenario.State.ShouldBe(SessionState.Paused);
    }

    [Fact]
    public void PostgresWithoutAPreview_HasNoException() =>
        Approve(Start($"{{database: postgresql, {Change}, {Written}}}")).ShouldNotContain("pauses");

    private static CompiledRun Start(string step) => new([step], "preset: team", EnvironmentProfile.ProdStandard);

    private static string Approve(CompiledRun run)
    {
        var effect = run.Scenario.Current.OpenApproval!.Request.FailureEffect!;
        run.Scenario.CastVote(approved: true);
        return effect;
    }

    private static void Report(CompiledRun run, StepResultFrame result)
    {
        run.Scenario.ReportFrame(run.Scenario.CreateStepStarted());
        run.Scenario.ReportFrame(result);
    }
}
