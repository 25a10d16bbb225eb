using Cavra.Actors.Hosts.Copying;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Presets;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Policy.Tests.Presets;

public sealed class FileCopyPlanTests
{
    private static readonly UploadedFile Content = new(new('1', 32), "app.conf", 5, new('a', 64), "644");

    [Theory]
    [InlineData("cp", true)]
    [InlineData("(write)", true)]
    [InlineData("cat", false)]
    public void DenyRule_ForPath_AppliesToTransfer(string program, bool isUpload)
    {
        var rule = $"{{id: vault, effect: deny, reason: Never., programs: ['{program}'], argument_prefixes: [/srv/vault/]}}";
        var policy = PolicyData.Load($"preset: team\nrules: [{rule}]\n", out _)!;
        var upload = isUpload ? Content : null;

        Compile(new("/srv/vault/a", upload), policy).Problems[0].Code.ShouldBe("policy_denied");
        Compile(new("/srv/other/a", upload), policy).Problems.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("/etc/hosts", "reads.download")]
    [InlineData("/srv/app/.env", "reads.credential-file")]
    public void Download_ThatLoginUserCanRead_NeedsApproval(string path, string rule)
    {
        var gate = Compile(new(path), TeamPlanFixture.Team).Plan!.Gates.ShouldHaveSingleItem();

        gate.Automatic.ShouldBeFalse();
        gate.Rules.ShouldContain(hit => hit.Id == rule);
    }

    [Fact]
    public void Upload_UnderStrict_BindsItsHash_IsPrivate_AndNeedsUpgradedWorker()
    {
        var (plan, problems) = Compile(new("/srv/a", Content), PolicyData.Default);
        var other = Compile(new("/srv/a", Content with { Sha256 = new('b', 64) }), PolicyData.Default).Plan!;

        problems.ShouldBeEmpty();
        plan!.Gates.Single().Digest.ShouldNotBe(other.Gates.Single().Digest);
        plan.Steps.ShouldAllBe(step => step.HasPrivateOutput);
        plan.Requirements.Capabilities.ShouldContain(StandardWorker.Capability);
    }

    [Theory]
    [InlineData("/srv/app/.env")]
    [InlineData("/proc/1/root/etc/shadow")]
    [InlineData("/srv/app/database.yml")]
    public void Download_OfCredentialFile_IsRefusedOnlyToAnAgent(string path)
    {
        var policy = PolicyData.Load("preset: team\ncredential_files: [database.yml]\n", out _)!;

        Compile(new(path), policy, isAgent: true).Problems.ShouldHaveSingleItem().Code.ShouldBe("person_required");
        Compile(new(path), policy).Problems.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Download_OfAgent_IsCheckedOnTheHost_BeforeTheApprovalIfPolicyAllowsReads(bool allowsReads)
    {
        var (plan, problems) = Compile(new("/var/log/app.log"), allowsReads ? TeamPlanFixture.Team : PolicyData.Default, isAgent: true);

        problems.ShouldBeEmpty();
        plan!.Steps.Single().Copy!.RefusedPaths.ShouldNotBeNull().ShouldContain("pgpass");
        plan.Steps.Single().InspectsItself.ShouldBe(allowsReads);
    }

    private static CompiledPlan Compile(FileCopy copy, PolicyData policy, bool isAgent = false)
    {
        var command = FileCopyCommand.AddCopy(new AdHocCommand("") { Hosts = ["web-1"] }, copy);
        var request = TeamPlanFixture.CreateRequest(["{name: S, command: [df]}"]) with { IsForAiAgent = isAgent };
        return PlanCompiler.Compile(request with { Runbook = AdHocRunbookBuilder.BuildRunbook(command, out _)!, Policy = policy });
    }
}
