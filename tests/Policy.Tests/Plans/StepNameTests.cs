using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Plans;

/// <summary>Tests that input values are substituted into step names when the plan is compiled.</summary>
public sealed class StepNameTests
{
    /// <summary>A plan stored by an earlier release, which did not substitute inputs into step names.</summary>
    private const string LegacyPlanJson = """
        {
         "digest": "178a5ba381da1133b45dd6ce230e6331564ced194ad9f3c4ce2ef0baed859744",
         "runbook_id": "rb-greet",
         "runbook_version": 1,
         "runbook_digest": "c3eb3ddb66ef53b124733df3cc3fea635e0e4e9d7fd9ed8acf454c8c66011173",
         "title": "Greet",
         "environment_profile": "dev-flex",
         "environment": "dev",
         "validation_mode": "critical_only",
         "sandbox_profile": "dev-flex",
         "requirements": {
          "capabilities": [],
          "network_segment": "any",
          "max_latency_ms": null
         },
         "steps": [
          {
           "number": 1,
           "name": "Greet {{inputs.host}}",
           "phase": "main",
           "command": [
            "echo",
            "hello web-1"
           ],
           "timeout_seconds": 300,
           "working_directory": "/work",
           "blast_radius": "low",
           "critical": false,
           "destructive": false,
           "idempotent": false,
           "irreversible": false,
           "requires_rollback": true,
           "rollback": {
            "command": [
             "echo",
             "back"
            ],
            "timeout_seconds": 300,
            "conditions": [
             "failure"
            ]
           },
           "max_retries": 0,
           "retry_backoff_seconds": 5,
           "on_failure": "rollback",
           "credentials": [],
           "expect": {
            "exit_code": 0,
            "stdout_matches": null
           },
           "writable": [],
           "network": [],
           "targets": [],
           "action_budget": null,
           "sandbox_profile": "dev-flex",
           "decision": {
            "verdict": "require_approval",
            "rules": [
             {
              "id": "gate.below-confidence",
              "reason": "Step 1: confidence 0 is below the threshold 0.95."
             },
             {
              "id": "scope.allowed",
              "reason": "No rule of dev-flex stands against it."
             }
            ],
            "reason": "Step 1: confidence 0 is below the threshold 0.95.",
            "revision": "3b531014671283cf2c78b0879b3a2d111cd564fc4e95a25c020023ef8ad7b2d7",
            "two_key": false
           },
           "rollback_decision": {
            "verdict": "allow",
            "rules": [
             {
              "id": "scope.allowed",
              "reason": "No rule of dev-flex stands against it."
             }
            ],
            "reason": "No rule of dev-flex stands against it.",
            "revision": "3b531014671283cf2c78b0879b3a2d111cd564fc4e95a25c020023ef8ad7b2d7",
            "two_key": false
           },
           "approval_policy": "1 of approver",
           "quorum": "1 of approver",
           "digest": "f1e403b1c68625fa7410f1a53bebda7c9a3cf99ac06d1723ce4820d3b184e58a",
           "rollback_digest": "9fe7a778a3fc67251460f828bedaaf27485f358d9fc0b0eaa1d03bc0c75123f8"
          }
         ],
         "gates": [
          {
           "step_numbers": [
            1
           ],
           "before_step": 1,
           "quorum": "1 of approver",
           "automatic": false,
           "rules": [
            {
             "id": "gate.below-confidence",
             "reason": "Step 1: confidence 0 is below the threshold 0.95."
            }
           ],
           "digest": "dc18df1e6196707d7576eb36809d2ac5e64bd950de0c11af1993dd4513a36604"
          }
         ],
         "policy_revision": "3b531014671283cf2c78b0879b3a2d111cd564fc4e95a25c020023ef8ad7b2d7",
         "point_of_no_return": null
        }
        """;

    [Theory]
    [InlineData("Greet {{inputs.host}}", "Greet web-1")]
    [InlineData("Clean {{inputs.paths}}", "Clean /a b, /c")]
    [InlineData("Note: {{ inputs.text }}!", "Note: two lines!")]
    [InlineData("{{inputs.none}}", "{{inputs.none}}")]
    [InlineData("Copy {{inputs.none}} files", "Copy files")]
    [InlineData("Stop {{steps.look.pid}} on {{inputs.host}}", "Stop {{steps.look.pid}} on web-1")]
    [InlineData("{{.Names}} of {{inputs.host}}", "{{.Names}} of web-1")]
    public void Compile_NameWithInputTemplates_SubstitutesValues(string template, string expected) => CompileStepName(template).ShouldBe(expected);

    [Fact]
    public void Compile_NameWithLongInput_IsTruncated() => CompileStepName("Note {{inputs.long}}").Length.ShouldBe(200);

    [Fact]
    public void C02_StoredPlan_FromEarlierRelease_KeepsNamesAndDigests()
    {
        var plan = JsonSerializer.Deserialize<SessionPlan>(LegacyPlanJson, WireJson.Options)!;
        var step = plan.Steps.ShouldHaveSingleItem();

        step.Name.ShouldBe("Greet {{inputs.host}}");
        StepDigest.ComputeForStep(step, StepOrigin.FromPlan(plan)).ShouldBe(step.Digest);
        StepDigest.ComputeForRollback(step, StepOrigin.FromPlan(plan)).ShouldBe(step.RollbackDigest);
        StepDigest.ComputeForGate(plan.Steps).ShouldBe(plan.Gates[0].Digest);
    }

    private static string CompileStepName(string name)
    {
        const string Inputs = """
            inputs:
              - {name: host, type: string}
              - {name: paths, type: list}
              - {name: text, type: string}
              - {name: none, type: string, required: false}
              - {name: long, type: string, max_length: 1000}
            """;
        var request = PlanFixture.CreateRequest(
            EnvironmentProfile.DevFlex, runbookFields: Inputs, rollback: true,
            inputs: [("host", "\"web-1\""), ("paths", "[\"/a b\", \"/c\"]"), ("text", "\"two\\nlines\""), ("long", $"\"{new string('x', 1000)}\"")]);
        var steps = request.Runbook.Steps;
        return PlanCompiler.Compile(request with { Runbook = request.Runbook with { Steps = [steps[0] with { Name = name }] } }).Plan!.Steps[1].Name;
    }
}
