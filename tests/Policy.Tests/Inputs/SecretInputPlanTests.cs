using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Testing.Hosts;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Tests.Inputs;

public sealed class SecretInputPlanTests
{
    private const string Value = "k3Jx9vQ2mZ";
    private const string Test = "command: [test, -n, '{{inputs.password}}']";

    [Theory]
    [InlineData(Test)]
    [InlineData("command: 'test -n {{inputs.password}}', description: 'Sets {{inputs.password}}'")]
    [InlineData("command: [touch, /srv/a], rollback: {command: [test, -n, '{{inputs.password}}']}")]
    [InlineData("command: [test, '{{item}}', '=', '{{inputs.password}}'], for_each: [a, b]")]
    [InlineData("command: [test, '{{run.timestamp}}', '=', '{{inputs.password}}']")]
    [InlineData("""command: [psql, -c, "ALTER USER app PASSWORD '{{inputs.password}}'"]""")]
    [InlineData("command: [sed, -i, 's/old/{{inputs.password}}/', /srv/app.conf]")]
    [InlineData("command: [curl, -fsS, -H, 'Authorization: Bearer {{inputs.password}}', 'https://app.example/']")]
    public void Compile_SecretInput_IsSealedAndBoundToTheDigest(string step)
    {
        var compiled = Compile(step, Value);

        compiled.Problems.ShouldBeEmpty();
        JsonSerializer.Serialize(compiled.Plan, WireJson.Options).ShouldNotContain(Value);
        compiled.Plan!.Steps[0].Credentials.Count(use => use.SealedValue is not null).ShouldBe(1);
        var other = Compile(step, Value + "2");
        other.Plan!.Steps[0].Digest.ShouldNotBe(compiled.Plan.Steps[0].Digest);
        other.InputsDigest.ShouldNotBe(compiled.InputsDigest);
        Compile(step, Value).InputsDigest.ShouldBe(compiled.InputsDigest);
    }

    [Theory]
    [InlineData("command: [rm, '{{inputs.password}}', /srv/a]", "-rfv")]
    [InlineData("command: 'cat /srv/tokens/{{inputs.password}}'", "../../etc/shadow")]
    [InlineData("command: [cat, '/srv/app/{{inputs.password}}']", ".pgpass")]
    [InlineData("command: [touch, '/srv/{{inputs.password}}'], rollback: auto", Value)]
    [InlineData(Test, "q7z")]
    public void Compile_ValueThatChangesTheCommandOrCannotBeMasked_IsRefusedWithoutShowingIt(string step, string value)
    {
        var problem = Compile(Load(step), new(StringComparer.Ordinal) { ["password"] = value }, isProd: true).Problems[0];

        problem.Code.ShouldBe(ApiError.InputsInvalid);
        problem.FormatWithFieldErrors().ShouldNotContain(value);
    }

    [Theory]
    [InlineData(Test)]
    [InlineData("command: [sed, -i, 's/old/{{inputs.password}}/', /srv/app.conf], rollback: auto")]
    [InlineData("command: 'curl -fsS -H \"Authorization: Bearer {{inputs.password}}\" https://app.example/'")]
    public void Compile_ReadOrAutomaticRollbackInProd_NeedsNoWrittenRollback(string step) =>
        Compile(Load(step), new(StringComparer.Ordinal) { ["password"] = Value }, isProd: true).Problems.ShouldBeEmpty();

    [Fact]
    public void Compile_MaskOfAnEarlierRun_IsMissing() => Compile(Test, "***").Problems[0].Cause!.Names.ShouldBe(["password"]);

    [Fact]
    public void Compile_OtherInputThatNamesTheSecret_IsRefused() =>
        Compile("command: [echo, '{{inputs.password}}', '{{inputs.note}}']", Value, "${cavra_input__secret_password}")
            .Problems[0].Errors.Keys.ShouldBe(["inputs.note"]);

    [Fact]
    public void Compile_StoredRunbookWithDefault_SealsTheDefault()
    {
        var runbook = Load(Test);
        var stored = runbook with { Inputs = runbook.Inputs.SetItem(0, runbook.Inputs[0] with { Default = Value }) };

        var compiled = Compile(RunbookLoader.LoadStored(CanonicalRunbookSerializer.ToJson(stored)).Runbook!, []);

        compiled.Problems.ShouldBeEmpty();
        JsonSerializer.Serialize(compiled.Plan, WireJson.Options).ShouldNotContain(Value);
    }

    private static Runbook Load(string step)
    {
        const string Start = "runbook_id: rb-a\ninputs: [{name: password}, {name: note}]\nsteps: [{hosts: web-1, ";
        var loaded = RunbookLoader.Load(Start + step + "}]");
        loaded.Problems.ShouldBeEmpty();
        return loaded.Runbook!;
    }

    private static CompiledPlan Compile(string step, string password, string note = "") =>
        Compile(Load(step), new(StringComparer.Ordinal) { ["password"] = password, ["note"] = note });

    private static CompiledPlan Compile(Runbook runbook, Dictionary<string, string> inputs, bool isProd = false) => PlanCompiler.Compile(new()
    {
        Inventory = TargetInventory.From(SampleInventory.ForEnvironment(isProd ? TargetEnvironment.Prod : TargetEnvironment.Dev)),
        Runbook = runbook,
        Version = 1,
        RunbookDigest = "",
        Profile = isProd ? EnvironmentProfile.ProdStandard : EnvironmentProfile.DevFlex,
        SavedCopyLifetime = TimeSpan.FromDays(1),
        Policy = PolicyData.Load("preset: team", out _)!,
        InputsJson = inputs.ToImmutableSortedDictionary(input => input.Key, input => JsonSerializer.Serialize(input.Value), StringComparer.Ordinal),
    });
}
