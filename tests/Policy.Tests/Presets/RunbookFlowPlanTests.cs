using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Presets;

public sealed class RunbookFlowPlanTests
{
    private const string Tolerant = "{hosts: web-1, command: [touch, /srv/a], on_failure: continue}";
    private static readonly PolicyData AsWritten = TeamPlanFixture.LoadPolicy("settings: {runbook_failures: as_written}");

    [Fact]
    public void AsWritten_KeepsTheAuthorsAction_AndTreatsAMissingRollbackAsIrreversible()
    {
        var declared = Tolerant.Replace("}", ", irreversible: true}", StringComparison.Ordinal);

        var plan = TeamPlanFixture.Compile(CreateRequest(Tolerant));

        (plan.Steps[0].OnFailure, plan.Steps[0].Irreversible).ShouldBe((OnFailure.Continue, true));
        TeamPlanFixture.DescribeApprovals(plan).ShouldBe(TeamPlanFixture.DescribeApprovals(TeamPlanFixture.Compile(CreateRequest(declared))));
    }

    [Theory]
    [InlineData("", OnFailure.Pause)]
    [InlineData(", on_failure: rollback", OnFailure.Rollback)]
    public void FailedLoop_RollsBackAllItems_OnlyIfItsAuthorSaysSo(string fields, OnFailure expected)
    {
        const string Loop = "hosts: web-1, for_each: [a, b], command: [usermod, -L, '{{item}}'], rollback: {command: [usermod, -U, '{{item}}']}";

        TeamPlanFixture.Compile(CreateRequest($"{{{Loop}{fields}}}")).Steps[0].OnFailure.ShouldBe(expected);
    }

    [Theory]
    [InlineData("/srv/shared", true)]
    [InlineData("/srv/{{item}}/conf", false)]
    public void NestedSteps_ThatChangeOneFileInTurns_CannotPromiseARollback(string path, bool isRefused)
    {
        var edit = $"{{command: [sed, -i, s/a/b/, '{path}'], rollback: auto}}";

        var compiled = PlanCompiler.Compile(CreateRequest($"{{hosts: web-1, for_each: [a, b], steps: [{edit}, {edit}]}}"));

        compiled.Problems.Select(problem => problem.Detail.Contains("in one step", StringComparison.Ordinal)).ShouldBe(isRefused ? [true] : []);
    }

    [Fact]
    public void EarlierVersionOrBarePresetOrCriticalProfile_KeepsTheRestrictions()
    {
        var request = CreateRequest(Tolerant);
        CompileRequest[] variants =
        [
            request with { WasSavedAsWritten = false },
            request with { Policy = TeamPlanFixture.Team },
            request with { Profile = EnvironmentProfile.ProdCritical },
        ];

        foreach (var compiled in variants.Select(PlanCompiler.Compile))
        {
            compiled.Plan!.Steps[0].Rollback.ShouldNotBeNull().Automatic.ShouldBeTrue();
            compiled.Plan.Steps[0].OnFailure.ShouldBe(OnFailure.Rollback);
        }
    }

    [Theory]
    [InlineData("{database: shop, sql: 'UPDATE t SET a = 1 WHERE id = {{inputs.id}}'}", true)]
    [InlineData("{database: shop, sql: 'UPDATE t SET a = 1 WHERE id = {{inputs.id}}', when: 'inputs.id > 1'}", false)]
    [InlineData("{database: shop, sql: 'UPDATE t SET a = {{inputs.id}}', rollback: {sql: 'DELETE FROM t WHERE a = {{inputs.id}}'}}", false)]
    [InlineData("{database: shop, sql: 'SELECT {{inputs.id}}'}, {command: [echo, '{{inputs.id}}']}", false)]
    [InlineData("{database: 'shop-{{inputs.id}}', sql: 'SELECT {{inputs.id}}'}", false)]
    public void Input_CanHaveAnyValueUnderAGrant_OnlyIfItIsJustAnSqlParameter(string steps, bool isOpen)
    {
        var loaded = RunbookLoader.Load($"runbook_id: rb-a\ninputs: [{{name: id, type: integer, required: true}}]\nsteps: [{steps}]\n");

        loaded.Problems.ShouldBeEmpty();
        new RunbookBehavior(loaded.Runbook!).SqlOnlyInputs.Contains("id").ShouldBe(isOpen);
    }

    [Fact]
    public void Loop_TenTimesTheItems_AllocatesAtMostTwelveTimesAsMuch()
    {
        Measure(10);

        Measure(1000).ShouldBeLessThan(12 * Measure(100));

        static long Measure(int count)
        {
            var runbook = RunbookLoader.Load("""
                runbook_id: rb-loop
                inputs: [{name: files, type: list, required: true}]
                steps: [{hosts: web-1, for_each: "{{inputs.files}}", command: [gzip, --, "{{item}}"], irreversible: true}]
                """).Runbook!;
            var items = JsonSerializer.Serialize(Enumerable.Range(1000, count).Select(number => $"/srv/{count}/{number}.log"));
            var request = CreateRequest(Tolerant) with { Runbook = runbook };
            var allocated = GC.GetAllocatedBytesForCurrentThread();
            TeamPlanFixture.Compile(request with { InputsJson = request.InputsJson.Add("files", items) });
            return GC.GetAllocatedBytesForCurrentThread() - allocated;
        }
    }

    [Fact]
    public void SpecificationsRestart_AsAStringInProdCritical_RunsWithoutAShell()
    {
        const string Step = "{hosts: web-1, become: root, command: systemctl restart primary-db, timeout: 60s, "
            + "rollback: {command: systemctl restart replica-db, conditions: [failure]}}";
        var request = TeamPlanFixture.CreateRequest([Step], EnvironmentProfile.ProdCritical) with { Policy = PolicyData.Default };

        var step = TeamPlanFixture.Compile(request).Steps[0];

        step.Command.Argv.ShouldBe(["systemctl", "restart", "primary-db"]);
        step.Rollback!.Command.Argv.ShouldBe(["systemctl", "restart", "replica-db"]);
        step.TimeoutSeconds.ShouldBe(60);
    }

    private static CompileRequest CreateRequest(string step) =>
        TeamPlanFixture.CreateRequest([step]) with { Policy = AsWritten, WasSavedAsWritten = true };
}
