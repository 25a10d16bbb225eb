using Cavra.Actors.Databases;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Presets;

/// <summary>What a runbook's step on a database or a cluster gets without asking for a preview or a rollback.</summary>
public sealed class SingleTargetPreviewTests
{
    private const string Update = "database: shop, sql: UPDATE orders SET n = 1 WHERE id = 2";
    private const string Scale = "cluster: prod-eu, command: kubectl scale deployment web --replicas=3";
    private static readonly PolicyData AsWritten = TeamPlanFixture.LoadPolicy("settings: {runbook_failures: as_written}");

    [Theory]
    [InlineData(Update, "held saved")]
    [InlineData(Update + ", irreversible: true", "held")]
    [InlineData(Update + ", rollback: {sql: UPDATE orders SET n = 0 WHERE id = 2}", "held")]
    [InlineData(Update + ", preview: none", "saved")]
    [InlineData(Update + " RETURNING n", "held saved")]
    [InlineData(Update + ", expect: {stdout_matches: 1 row}", "held saved")]
    [InlineData("database: shop, sql: UPDATE orders SET seen = now() WHERE id = 2", "held saved")]
    [InlineData("database: shop, sql: DELETE FROM sessions WHERE expires < now()", "estimated saved")]
    [InlineData("database: shop, sql: UPDATE orders SET n = charge(id) WHERE id = 2", "checked")]
    [InlineData("database: shop, sql: ALTER TABLE orders ADD n int", "checked")]
    [InlineData("database: plain, sql: UPDATE orders SET n = 1 WHERE id = 2", "checked")]
    [InlineData(Scale, "held saved")]
    [InlineData(Scale + ", irreversible: true", "held")]
    [InlineData(Scale + ", preview: none", "saved")]
    [InlineData(Scale + ", idempotent: true, retry: {max_attempts: 2}", "estimated saved")]
    [InlineData("cluster: prod-eu, command: kubectl delete configmaps -l job=old", "held saved")]
    [InlineData("cluster: prod-eu, command: helm rollback web 3", "estimated saved")]
    [InlineData("cluster: prod-eu, shell: true, command: 'kubectl scale deploy/web --replicas=3; kubectl rollout status deploy/web'", "held saved")]
    [InlineData("cluster: prod-eu, shell: true, command: 'kubectl annotate deploy/web at=$(date +%s)'", "estimated saved")]
    [InlineData("cluster: prod-eu, shell: true, command: 'kubectl scale deploy/web --replicas=0; kubectl delete cm -l a=b'", "estimated saved")]
    public void Step_IsHeldToItsPreviewAndSaved_WhereThatIsPossible(string step, string expected) =>
        Describe(Compile(CreateRequest(step)), 1).ShouldBe(expected);

    [Theory]
    [InlineData(Update, Update, "estimated saved")]
    [InlineData(Scale, Update, "estimated saved")]
    [InlineData("database: plain, sql: DELETE FROM logs WHERE id = 1", Update, "held saved")]
    [InlineData(Scale, Scale, "estimated saved")]
    [InlineData("cluster: prod-eu, command: kubectl scale deployment api --replicas=1", Scale, "held saved")]
    public void LaterStep_IsOnlyEstimated_IfAnEarlierChangeCanAffectIt(string first, string second, string expected) =>
        Describe(Compile(CreateRequest(first, second)), 2).ShouldBe(expected);

    [Theory]
    [InlineData(Update)]
    [InlineData(Scale)]
    public void Protection_ChangesNeitherNumbersNorApproversNorFailures_AndSkipsPreapprovedRuns(string step)
    {
        var request = CreateRequest(step);

        var plain = Compile(request with { OmitsDefaultProtection = true }).Plan!.Steps.ShouldHaveSingleItem();
        var held = Compile(request).Plan!.Steps.ShouldHaveSingleItem();

        (plain.Inspection, plain.OfferedUndo).ShouldBe((null, null));
        (held.Quorum, held.OnFailure, held.Irreversible, held.Rollback).ShouldBe((plain.Quorum, plain.OnFailure, plain.Irreversible, plain.Rollback));
    }

    private static string Describe(CompiledPlan compiled, int number)
    {
        var step = compiled.Plan!.Steps[number - 1];
        List<string> words = [];
        if (step.Inspection is { IsBinding: true })
            words.Add("held");
        if (compiled.Estimates.FirstOrDefault(estimate => estimate.StepNumber == number) is { } found)
            words.Add(found.Inspection.Command.Argv is [@"\check"] ? "checked" : "estimated");
        if (step.OfferedUndo is not null)
            words.Add("saved");
        return string.Join(' ', words);
    }

    private static CompileRequest CreateRequest(params string[] steps)
    {
        var plain = new InventoryDatabase
        {
            Name = "plain",
            Environment = TargetEnvironment.Prod,
            Url = "postgresql://db.example/plain",
            ReadCredential = "cred-read",
            WriteCredential = "cred-write",
        };
        var shop = plain with { Name = "shop", Url = "postgresql://db.example/shop", AllowPreviews = true };
        var request = TeamPlanFixture.CreateRequest([.. steps.Select(step => $"{{{step}}}")]);
        return request with
        {
            InspectsChanges = true,
            Policy = AsWritten,
            WasSavedAsWritten = true,
            Inventory = request.Inventory.With(new Dictionary<string, InventoryDatabase> { ["shop"] = shop, ["plain"] = plain }),
        };
    }

    private static CompiledPlan Compile(CompileRequest request)
    {
        var compiled = PlanCompiler.Compile(request);
        compiled.Problems.Select(problem => problem.ToString()).ShouldBeEmpty();
        return compiled;
    }
}
