using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Plans.Admission;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Plans;

public sealed class PlanRefusalTests
{
    private static readonly Dictionary<string, KnownCredential> Credentials = new()
    {
        ["cred-dev"] = CreateDevCredential("cred-dev", null),
        ["cred-db"] = CreateDevCredential("cred-db", "postgres"),
    };

    [Fact]
    public void Compile_EnvironmentNotAllowed_ReturnsRefusal() =>
        PlanFixture.GetProblemCodes(PlanFixture.CreateRequest(EnvironmentProfile.ProdStandard, runbookFields: "environments: [dev]")).ShouldBe(["environment_not_allowed"]);

    [Fact]
    public void Compile_DeniedCommandInProd_ReportsPolicyDenialFirst()
    {
        var problems = PlanCompiler
            .Compile(PlanFixture.CreateRequest(EnvironmentProfile.ProdStandard, command: "[curl, -X, PURGE, http://x]", rollback: false))
            .Problems;
        problems.Select(p => p.Code).ShouldBe(["policy_denied", "rollback_required"]);
        problems[0].Rules.ShouldContain(r => r.Id == "scope.allow-list");
        problems[0].Detail.ShouldMention("PURGE ... x:80 ... allow-list ... prod-standard");
    }

    [Fact]
    public void Compile_DeniedRollbackInProd_ReturnsPolicyDenied() =>
        PlanFixture
            .GetProblemCodes(PlanFixture.CreateRequest(EnvironmentProfile.ProdStandard, rollback: false, stepFields: "rollback: {command: [curl, x]}"))
            .ShouldBe(["policy_denied"]);

    [Theory]
    [InlineData(EnvironmentProfile.ProdStandard, "", true)]
    [InlineData(EnvironmentProfile.ProdCritical, "", true)]
    [InlineData(EnvironmentProfile.ProdStandard, "irreversible: true", false)]
    [InlineData(EnvironmentProfile.StagingStandard, "", false)]
    [InlineData(EnvironmentProfile.DevFlex, "", false)]
    public void Compile_NoRollback_ReturnsRefusalWhereMandatory(EnvironmentProfile profile, string step, bool refused) =>
        PlanFixture.GetProblemCodes(PlanFixture.CreateRequest(profile, command: "[service, web, restart]", stepFields: step, rollback: false)).ShouldBe(refused ? ["rollback_required"] : []);

    [Fact]
    public void Compile_UnknownCredential_ReturnsRefusal() =>
        PlanFixture
            .GetProblemCodes(PlanFixture.CreateRequest(EnvironmentProfile.DevFlex, stepFields: "credentials: [nope]", credentials: Credentials))
            .ShouldBe(["unknown_credential"]);

    [Fact]
    public void Compile_CredentialFromOtherEnvironment_ReturnsRefusal() =>
        PlanFixture
            .GetProblemCodes(PlanFixture.CreateRequest(EnvironmentProfile.StagingStandard, stepFields: "credentials: [cred-dev]", credentials: Credentials))
            .ShouldBe(["credential_scope"]);

    [Fact]
    public void Compile_CredentialNotSetForEnvironment_ExplainsHowToSetIt() =>
        PlanCompiler
            .Compile(PlanFixture.CreateRequest(EnvironmentProfile.StagingStandard, stepFields: "credentials: [cred-dev]", credentials: Credentials))
            .Problems.Single(p => p.Code == "credential_scope")
            .Detail.ShouldMention("cred-dev ... for dev ... cavra credential put cred-dev --scope staging");

    [Fact]
    public void Compile_CredentialWithCapability_RequiresWorkerCapability()
    {
        var plan = PlanFixture.CompilePlan(
            PlanFixture.CreateRequest(
                EnvironmentProfile.DevFlex,
                stepFields: "credentials: [{id: cred-db, env: PGPASSWORD, ttl: 1m}]",
                credentials: Credentials,
                runbookFields: "worker_requirements: {capabilities: [shell]}"
            )
        );
        plan.Requirements.Capabilities.ShouldBe(["postgres", "shell"]);
        plan.Steps[1].Credentials.ShouldHaveSingleItem().ShouldBe(new CredentialUse("cred-db", "PGPASSWORD", 60));
    }

    [Theory]
    [InlineData("inputs: [{name: x, required: true}]", "y", "\"1\"", "inputs.x", "inputs.y")]
    [InlineData("inputs: [{name: x, type: integer}]", "x", "\"1.5\"", "inputs.x", null)]
    [InlineData("inputs: [{name: x, pattern: \"^/[a-z]+$\"}]", "x", "\"/tmp\\n\"", "inputs.x", null)]
    [InlineData("inputs: [{name: x}]", "x", "[1]", "inputs.x", null)]
    [InlineData("inputs: [{name: x}]", "x", "\"a\\u0000b\"", "inputs.x", null)]
    [InlineData("inputs: [{name: x, max_length: 3}]", "x", "\"abcd\"", "inputs.x", null)]
    [InlineData("inputs: [{name: x, enum: [a, b]}]", "x", "\"c\"", "inputs.x", null)]
    public void Compile_InvalidInputs_ReportsErrorsByInputName(string head, string name, string json, string field, string? otherField)
    {
        var compiled = PlanCompiler.Compile(PlanFixture.CreateRequest(EnvironmentProfile.DevFlex, runbookFields: head, inputs: (name, json)));
        compiled.Plan.ShouldBeNull();
        var refusal = compiled.Problems.ShouldHaveSingleItem();
        refusal.Code.ShouldBe("inputs_invalid");
        refusal.Errors.Keys.ShouldBe(otherField is null ? [field] : [field, otherField]);
    }

    [Fact]
    public void Compile_PathTraversalInWritableInput_ReturnsRefusal() =>
        PlanFixture
            .GetProblemCodes(
                PlanFixture.CreateRequest(
                    EnvironmentProfile.DevFlex,
                    stepFields: "writable: [\"/srv/{{inputs.x}}\"]",
                    runbookFields: "inputs: [{name: x}]",
                    inputs: ("x", "\"../etc\"")
                )
            )
            .ShouldBe(["inputs_invalid"]);

    [Fact]
    public void C05_Compile_WeakerModeOrProfileForProd_ReturnsRefusal()
    {
        PlanFixture.GetProblemCodes(PlanFixture.CreateRequest(EnvironmentProfile.ProdStandard, ValidationMode.FinalOnly)).ShouldBe(["validation_mode_not_allowed"]);
        PlanFixture.GetProblemCodes(PlanFixture.CreateRequest(EnvironmentProfile.DevFlex, runbookFields: "environments: [prod]")).ShouldBe(["environment_not_allowed"]);
    }

    [Fact]
    public void BuildPlanReply_UnsatisfiableQuorum_ReturnsRefusalWithReason()
    {
        var compiled = PlanCompiler.Compile(PlanFixture.CreateRequest(EnvironmentProfile.DevFlex, stepFields: "critical: true\napproval: {quorum: 2 of dba}"));
        var reply = PlanApproverResolver.BuildPlanReply(compiled, "operator", PlanFixture.Subjects);
        reply.Problems.ShouldHaveSingleItem().Code.ShouldBe("quorum_unsatisfiable");
        reply.Problems[0].Detail.ShouldContain("approver2");
    }

    [Fact]
    public void BuildPlanReply_Requester_IsNeverEligibleApprover()
    {
        var compiled = PlanCompiler.Compile(PlanFixture.CreateRequest(EnvironmentProfile.ProdStandard, stepFields: "destructive: true"));
        PlanApproverResolver.BuildPlanReply(compiled, "operator", PlanFixture.Subjects).EligiblePerGate[1].ShouldBe(["approver", "approver2", "operator_approver"]);
        var approverReply = PlanApproverResolver.BuildPlanReply(compiled, "operator_approver", PlanFixture.Subjects);
        approverReply.Problems.ShouldBeEmpty();
        approverReply.EligiblePerGate[1].ShouldBe(["approver", "approver2"]);
        PlanApproverResolver.BuildPlanReply(compiled, "operator", PlanFixture.Subjects[..2]).Problems.ShouldHaveSingleItem().Code.ShouldBe("quorum_unsatisfiable");
    }

    private static KnownCredential CreateDevCredential(string id, string? capability) =>
        new(id, ImmutableDictionary<TargetEnvironment, string?>.Empty.Add(TargetEnvironment.Dev, capability));
}
