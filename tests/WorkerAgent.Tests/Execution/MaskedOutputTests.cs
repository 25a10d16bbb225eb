using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

public sealed class MaskedOutputTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    private const string Secret = "password=example-value";
    private const string Write = "{command: 'echo \"{{steps.read.text}}\" > app.conf'}";
    private const string Edit = "{id: edit, command: 'echo \"{{steps.read.text}}\" | sed s/4/8/', outputs: [{name: text}]}";

    [Theory]
    [InlineData(Secret, "", Write, true)]
    [InlineData(Secret, "file: copy", Write, true)]
    [InlineData(Secret, "pattern: '=(.*)'", Write, true)]
    [InlineData(Secret, "", "{command: [touch, a], rollback: " + Write + "}", true)]
    [InlineData(Secret, "", Edit + ", {command: 'echo \"{{steps.edit.text}}\" > app.conf'}", true)]
    [InlineData(Secret, "", Edit, false)]
    [InlineData(Secret, "pattern: '(.*)='", Write, false)]
    [InlineData("a *** b", "", Write, false)]
    public async Task RunStep_OutputForLaterStep_FailsOnlyIfAMaskWouldBeWritten(string content, string rule, string later, bool isRefused)
    {
        var print = rule.StartsWith("file", StringComparison.Ordinal) ? $"echo \"{content}\" > copy" : $"echo \"{content}\" | cat";
        var loaded = RunbookLoader.Load($"runbook_id: rb-a\nsteps: [{{id: read, command: '{print}', outputs: [{{name: text, {rule}}}]}}, {later}]");
        var steps = PlanCompiler.Compile(new()
        {
            Runbook = loaded.Runbook.ShouldNotBeNull(string.Join('\n', loaded.Problems)),
            Version = 1,
            RunbookDigest = "digest",
            Profile = EnvironmentProfile.DevFlex,
            Policy = PolicyData.Default,
        }).Plan!.Steps;
        using var redactor = new Redactor(RedactionRules.BuiltIn);
        var step = HostStepFactory.CreateSshStep([], ["true"], sandbox.CreateWorkFolder(), []) with
        {
            Planned = steps[0],
            Command = steps[0].Command,
            Credentials = [],
            LaterSteps = steps[1..],
            Redactor = redactor,
        };

        var result = await sandbox.CreateExecutor().RunStepAsync(step, new RecordingStepObserver(), CancellationToken.None);

        result.Reason.ShouldBe(isRefused ? StepReason.ExpectationFailed : null, result.Detail);
        result.Outputs.IsDefaultOrEmpty.ShouldBe(isRefused);
    }
}
