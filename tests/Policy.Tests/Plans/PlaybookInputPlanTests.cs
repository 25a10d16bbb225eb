using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Testing.Hosts;

namespace Cavra.Actors.Policy.Tests.Plans;

/// <summary>Tests what a plan tells a playbook about its inputs and about the other waves of a rolling update.</summary>
public sealed class PlaybookInputPlanTests
{
    [Theory]
    [InlineData("boolean, default: false", "false", "false")]
    [InlineData("integer, default: 8", "8", "8")]
    [InlineData("integer, default: '007'", "007", "7")]
    [InlineData("number, default: '.5'", ".5", "0.5")]
    [InlineData("boolean, required: false", "", "\"\"")]
    [InlineData("string, default: 'false'", "false", null)]
    public void Compile_InputAsWholeVariable_IsAlsoPassedWithItsType(string declaration, string text, string? json)
    {
        const string Command = "[site.yml, -e, 'a={{inputs.x}}', -e, 'b=v{{inputs.x}}']";

        var steps = Compile($"inputs: [{{name: x, type: {declaration}}}]",
            $"{{name: X, connector: ansible, folder: p, hosts: web-1, command: {Command}, preview: {{command: {Command}}}, rollback: {{command: {Command}}}}}");

        string[] typed = json is null ? [] : ["-e", $"{{\"a\": {json}}}"];
        string[] expected = ["site.yml", "-e", "a=" + text, .. typed, "-e", "b=v" + text];
        foreach (var command in new[] { steps[0].Command, steps[1].Command, steps[1].Preview!.Command, steps[1].Rollback!.Command })
            command.Argv.ShouldBe(expected);
    }

    [Fact]
    public void Compile_PlaybookInRollingUpdate_MarksTheHostsOfOtherWaves()
    {
        var steps = Compile("", "{name: Each, hosts: role=web, steps: [{name: X, connector: ansible, folder: p, inventory: db-1, command: [site.yml]}]}");

        steps[0].Inventory.Select(h => (h.Name, h.IsInOtherWave)).ShouldBe([("db-1", false), ("web-2", true), ("web-3", true)], ignoreOrder: true);
    }

    private static ImmutableArray<PlannedStep> Compile(string inputs, string step)
    {
        var loaded = RunbookLoader.Load($"runbook_id: rb-a\ntitle: A\n{inputs}\nsteps: [{step}]");
        loaded.Problems.ShouldBeEmpty();
        var folder = new StepFolder("p", 1, new string('a', 64));
        var compiled = PlanCompiler.Compile(new CompileRequest
        {
            Inventory = TargetInventory.From(SampleInventory.ForEnvironment(TargetEnvironment.Dev)),
            Runbook = StepFolder.AttachStoredFolders(loaded.Runbook!, new Dictionary<string, StepFolder> { [folder.Path] = folder }),
            Version = 1,
            RunbookDigest = "",
            Profile = EnvironmentProfile.DevFlex,
            Policy = PolicyData.Default,
        });
        compiled.Problems.ShouldBeEmpty();
        return compiled.Plan!.Steps;
    }
}
