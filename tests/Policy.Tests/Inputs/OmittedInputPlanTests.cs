using Cavra.Actors.Databases;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Tests.Inputs;

public sealed class OmittedInputPlanTests
{
    private const string Remove = "{command: [rm, -f, '/srv/cache/{{inputs.x}}']}";

    private static readonly InventoryDatabase Shop = new()
    {
        Name = "shop",
        Environment = TargetEnvironment.Dev,
        Url = "mariadb://db.example/shop",
        ReadCredential = "cred-read",
        WriteCredential = "cred-write",
    };

    [Theory]
    [InlineData("", Remove)]
    [InlineData("", "{command: 'touch /srv/a{{inputs.x}}'}")]
    [InlineData("", "{command: [touch, a], rollback: {command: [rm, 'a{{inputs.x}}']}}")]
    [InlineData("", "{command: [make, clean], cwd: '/work/{{inputs.x}}'}")]
    [InlineData(", type: list", "{command: [truncate, -s, '0', a, '{{inputs.x}}']}")]
    [InlineData(", type: integer", "{database: shop, sql: 'UPDATE orders SET total = total - {{inputs.x}} WHERE id = 42'}")]
    [InlineData("", "{terminal: t, command: 'name={{inputs.x}}'}, {terminal: t, command: 'touch \"/srv/a$name\"'}")]
    public void Compile_ChangeUsesOmittedInput_IsRefusedUnlessItIsOptional(string type, string steps)
    {
        var refused = Compile(type, steps);

        refused.Plan.ShouldBeNull();
        var problem = refused.Problems.ShouldHaveSingleItem();
        problem.Code.ShouldBe(ApiError.InputsInvalid);
        (problem.Cause!.Kind, problem.Errors.Keys.Single()).ShouldBe((CauseKinds.MissingInputs, "inputs.x"));
        Compile(type, steps, "null").Plan.ShouldBeNull();
        Compile(type, steps, type.EndsWith("list", StringComparison.Ordinal) ? "[]" : "1").Plan.ShouldNotBeNull();
        Compile(type + ", required: false", steps).Plan.ShouldNotBeNull();
    }

    [Theory]
    [InlineData(", default: ''", Remove)]
    [InlineData("", "{command: [ls, '/srv/{{inputs.x}}']}")]
    [InlineData("", "{database: shop, sql: 'SELECT total FROM orders WHERE note = {{inputs.x}}'}")]
    [InlineData("", "{name: 'Touch {{inputs.x}}', description: '{{inputs.x}}', command: [touch, a], when: \"inputs.x == ''\"}")]
    [InlineData("", "{command: [touch, '/srv/{{inputs.x}}'], when: \"inputs.x != ''\"}")]
    [InlineData(", type: list", "{command: [touch, '/srv/{{item}}'], for_each: '{{inputs.x}}'}")]
    public void Compile_NoChangeUsesTheOmittedValue_IsPlanned(string type, string steps) => Compile(type, steps).Plan.ShouldNotBeNull();

    [Fact]
    public void ComputeDigest_RequiredFalse_IsUnchanged() => CanonicalRunbookSerializer.ComputeDigest(Load(", required: false", Remove))
        .ShouldBe(CanonicalRunbookSerializer.ComputeDigest(Load("", Remove)));

    private static Runbook Load(string type, string steps)
    {
        var loaded = RunbookLoader.Load($"runbook_id: rb-a\ninputs: [{{name: x{type}}}]\nsteps: [{steps}]");
        loaded.Problems.ShouldBeEmpty();
        return loaded.Runbook!;
    }

    private static CompiledPlan Compile(string type, string steps, string? json = null) => PlanCompiler.Compile(new()
    {
        Runbook = Load(type, steps),
        Version = 1,
        RunbookDigest = "",
        Profile = EnvironmentProfile.DevFlex,
        Policy = PolicyData.Default,
        Inventory = TargetInventory.From(new Dictionary<string, InventoryDatabase>(StringComparer.Ordinal) { [Shop.Name] = Shop }),
        InputsJson = json is null ? ImmutableSortedDictionary<string, string>.Empty : ImmutableSortedDictionary<string, string>.Empty.Add("x", json),
    });
}
