using Cavra.Actors.Policy.Folders;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Plans.Admission;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Testing.Hosts;

namespace Cavra.Actors.Policy.Tests.Plans;

/// <summary>Plans Terraform steps for prod. An apply becomes the plan, and a preview and an apply for each kind of plan.</summary>
public sealed class TerraformPlanTests
{
    private const string Backend = "terraform {\n  # backend \"local\" {}\n  backend \"s3\" {\n    bucket = \"states\"\n    key = \"net\" # one\n  }\n}\n";

    private static readonly string Digest = new('a', 64);

    [Fact]
    public void Apply_Steps_GetOnlyTheLoginThatTheyNeed_AndArePrivate()
    {
        var steps = CompileRunbook("[tofu, apply]").Plan!.Steps;

        steps.Select(step => string.Join(',', step.Credentials.Select(use => use.Id))).ShouldBe(["read", "", "write", "", "write"]);
        steps.ShouldAllBe(step => step.HasPrivateOutput && step.MaxRetries == 0);
    }

    [Theory]
    [InlineData(false, "1 - 1 - 2")]
    [InlineData(true, "- - 1 - 2")]
    public void Planning_NeedsApprovalUnlessItsCommitIsSigned(bool isSigned, string approvers)
    {
        var steps = CompileRunbook("[tofu, apply]", isSigned).Plan!.Steps;

        string.Join(' ', steps.Select(step => step.ApprovalPolicy == "automatic" ? '-' : step.Quorum![0])).ShouldBe(approvers);
    }

    [Fact]
    public void Apply_WithOneApprover_CanStart()
    {
        var approver = new Actors.Subjects.Subject("bob", ["approver"]);

        PlanApproverResolver.BuildPlanReply(CompileRunbook("[tofu, apply]"), "ada", [approver]).Problems.ShouldBeEmpty();
        PlanApproverResolver.BuildPlanReply(CompileRunbook("[tofu, apply]"), "ada", []).Problems.ShouldNotBeEmpty();
    }

    [Fact]
    public void ProdCritical_KeepsItsRules() =>
        CompileRunbook("[tofu, apply]", isSigned: true, EnvironmentProfile.ProdCritical).Problems.ShouldNotBeEmpty();

    [Theory]
    [InlineData("[tofu, -chdir=net, destroy]", true)]
    [InlineData("[tofu, -chdir=./net/, state, rm, a.b]", true)]
    [InlineData("[tofu, -chdir=computed, apply]", true)]
    [InlineData("[tofu, -chdir=computed, apply, -backend-config=key=net]", true)]
    [InlineData("[tofu, -chdir=net, apply, -workspace=blue]", false)]
    [InlineData("[tofu, -chdir=net, apply, -backend-config=../dns.hcl]", false)]
    [InlineData("[tofu, -chdir=net, plan]", false)]
    public void Runs_TakeTurns_OnlyIfTheyCanChangeOneState(string other, bool takesTurns)
    {
        var pairs = from left in ListLocks("[tofu, -chdir=net, apply]") from right in ListLocks(other) select (left, right);

        pairs.Any(pair => TargetLockNames.AreConflicting(pair.left, pair.right)).ShouldBe(takesTurns);

        static IEnumerable<string> ListLocks(string command) =>
            CompileRunbook(command).Plan!.Steps.SelectMany(step => step.LockedTargets.IsDefault ? [] : step.LockedTargets);
    }

    [Theory]
    [InlineData("tofu plan", "read")]
    [InlineData("tofu plan -out=saved", "read")]
    [InlineData("cd net && tofu init && tofu plan | tail -n 3", "read")]
    [InlineData("tofu plan && tofu apply -auto-approve", "write")]
    [InlineData("tofu plan && aws s3 rm s3://a/b", "write")]
    [InlineData("tofu state mv a.b a.c", "write")]
    public void TypedCommand_GetsTheWriteLogin_OnlyForAChange(string text, string login)
    {
        foreach (var folder in new CommandFolder?[] { null, new("infra", Digest) { Size = 1 } })
        {
            var runbook = AdHocRunbookBuilder.BuildRunbook(new(text) { Target = "cloud/aws-prod", Folder = folder }, out _)!;

            Compile(runbook).Plan!.Steps.ShouldHaveSingleItem().Credentials.ShouldHaveSingleItem().Id.ShouldBe(login);
        }
    }

    [Theory]
    [InlineData("[tofu, apply, /work/terraform-1/plan]")]
    [InlineData("[tofu, plan, -out, /work/terraform-1/plan]")]
    [InlineData("[tofu, console]")]
    [InlineData("[sh, -c, 'tofu apply']")]
    [InlineData("[tofu, apply]\n    retry: {max_attempts: 2}")]
    [InlineData("[tofu, apply]\n    keep: [terraform-1/plan]")]
    public void Step_ThatWouldBypassAGuarantee_IsInvalid(string command) => Load(command).IsValid.ShouldBeFalse();

    private static RunbookLoadResult Load(string command) => RunbookLoader.Load(
        $"runbook_id: rb-net\nsteps:\n  - connector: terraform\n    target: cloud/aws-prod\n    folder: infra\n    command: {command}\n");

    private static CompiledPlan CompileRunbook(string command, bool isSigned = false, EnvironmentProfile profile = EnvironmentProfile.ProdStandard)
    {
        var folders = new Dictionary<string, StepFolder> { ["infra"] = new("infra", 1, Digest) };
        return Compile(StepFolder.AttachStoredFolders(Load(command).Runbook!, folders), isSigned, profile);
    }

    private static CompiledPlan Compile(Runbook runbook, bool isSigned = false, EnvironmentProfile profile = EnvironmentProfile.ProdStandard)
    {
        var computed = Backend.Replace("\"net\"", "var.key", StringComparison.Ordinal);
        var files = FolderIndex.FromScripts([new("net/main.tf", Backend), new("computed/main.tf", computed), new("dns.hcl", "key = \"dns\"\n")]);
        return PlanCompiler.Compile(new CompileRequest
        {
            Inventory = TargetInventory.From(SampleInventory.GetClouds(TargetEnvironment.Prod)),
            Runbook = runbook,
            Folders = new Dictionary<string, FolderIndex> { [Digest] = files },
            Version = 1,
            RunbookDigest = "",
            Profile = profile,
            Policy = PolicyData.Load("preset: team", out _)!,
            Origin = new("ops", new string('c', 40), "apply.yaml") { Signed = isSigned },
        });
    }
}
