using System.Runtime.CompilerServices;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Plans;

public sealed class CustomWorkerRuleTests
{
    [Theory]
    [InlineData("[echo, hello]", "")]
    [InlineData("'systemctl --failed; bash -n /srv/job.sh'", "shell: true")]
    [InlineData("[echo, hello]", "description: Greets\ncwd: /work/a\nretry: {max_attempts: 3, backoff: 1s}\ntargets: [queue]\ncritical: true")]
    [InlineData("[echo, hello]", "on_failure: continue\nexpect: {exit_code: 1}")]
    [InlineData("[echo, '{{item}}']", "for_each: [a, b]")]
    [InlineData("[echo, hello]", "credentials: [{id: cred-db, env: PGPASSWORD}]\nnetwork: ['db:5432']\nwritable: [/srv/a]")]
    [InlineData("[echo, hello]", "id: greet\noutputs: [{name: text}]")]
    public void Compile_StepThatTheProtocolDescribes_NeedsNoCapability(string command, string fields) =>
        Compile(command, fields).Requirements.Capabilities.ShouldBeEmpty();

    [Theory]
    [InlineData("keep: [a.gz]")]
    [InlineData("grace: 30s")]
    [InlineData("preview: {command: [ls]}")]
    [InlineData("credentials: [{id: cred-db, path_env: PGPASSFILE}]")]
    [InlineData("id: greet\noutputs: [{name: text, type: list}]")]
    public void Compile_OtherStep_NeedsTheStandardWorker(string fields) =>
        Compile("[echo, hello]", fields).Requirements.Capabilities.ShouldBe([StandardWorker.Capability]);

    [Fact]
    public void Compile_SecretInput_NeedsTheStandardWorker()
    {
        var request = PlanFixture.CreateRequest(
            EnvironmentProfile.DevFlex,
            command: "[test, -n, '{{inputs.password}}']",
            runbookFields: "inputs: [{name: password, secret: true}]",
            inputs: ("password", "\"correct-horse\""));

        PlanFixture.CompilePlan(request).Requirements.Capabilities.ShouldBe([StandardWorker.Capability]);
    }

    [Theory]
    [InlineData(nameof(PlannedStep.Privacy))]
    [InlineData(nameof(PlannedStep.CredentialProtection))]
    [InlineData(nameof(PlannedStep.Inspection))]
    [InlineData(nameof(PlannedStep.Guard))]
    public void CanRun_StepWithAProtection_IsFalse(string name)
    {
        var step = Compile("[echo, hello]", "").Steps[1];
        var property = typeof(PlannedStep).GetProperty(name)!;
        var protectedStep = step with { };
        property.SetValue(protectedStep, RuntimeHelpers.GetUninitializedObject(property.PropertyType));

        CustomWorkerRule.CanRun([step]).ShouldBeTrue();
        CustomWorkerRule.CanRun([step, protectedStep]).ShouldBeFalse();
    }

    [Theory]
    [InlineData("extended-reads")]
    [InlineData("read-only-checks")]
    [InlineData("job-undo")]
    public void Compile_RunbookThatNamesAnAlias_NeedsTheStandardWorker(string alias)
    {
        var request = PlanFixture.CreateRequest(EnvironmentProfile.DevFlex, runbookFields: $"worker_requirements: {{capabilities: [gpu, {alias}]}}");

        PlanFixture.CompilePlan(request).Requirements.Capabilities.ShouldBe(["gpu", StandardWorker.Capability]);
        WorkerCapabilityResolver.GetRequiredCapabilities(request.Runbook).ShouldBe(["gpu", StandardWorker.Capability]);
        request.Runbook.WorkerRequirements.Capabilities.ShouldContain(alias);
    }

    private static SessionPlan Compile(string command, string fields) =>
        PlanFixture.CompilePlan(PlanFixture.CreateRequest(EnvironmentProfile.DevFlex, command: command, stepFields: fields));
}
