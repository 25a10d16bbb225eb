using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;

namespace Cavra.Actors.Plans;

public sealed partial class HostChangePlanTests
{
    [Theory]
    [InlineData("git pull", true)]
    [InlineData("cd /srv/shop && git fetch --tags && sudo -u shop git checkout v2 && sudo systemctl restart shop", true)]
    [InlineData("git -C ~/shop switch -c fix origin/main && docker compose up -d", true)]
    [InlineData("sudo curl -fsSLo /usr/local/bin/tool https://example.org/tool", true)]
    [InlineData("wget -nv --output-document=tool https://example.org/tool", true)]
    [InlineData("git fetch", false)]
    [InlineData("git pull https://example.org/shop.git main", false)]
    [InlineData("git checkout -f v2", true, 12)]
    [InlineData("git fetch && git reset --hard '@{u}'", true, 12)]
    [InlineData("git pull && git submodule update --init --recursive", true, 12)]
    [InlineData("git reset --soft HEAD~1", false)]
    [InlineData("git submodule update --remote", false)]
    [InlineData("git checkout v2 -- settings", false)]
    [InlineData("git -c core.hooksPath=/tmp pull", false)]
    [InlineData("GIT_DIR=/srv/other git pull", false)]
    [InlineData("git pull && make", false)]
    [InlineData("curl -d a=1 -o answer https://example.org/", false)]
    [InlineData("curl -o 'part#1' 'https://example.org/[1-3]'", false)]
    [InlineData("curl -o ~/.ssh/authorized_keys https://example.org/keys", false)]
    public void Compile_TypedGitOrDownload_OnlyOffersItsUndo(string command, bool isOffered, int level = 11)
    {
        var plan = PlanCompiler.Compile(CreateTypedRequest(command)).Plan!;

        plan.Steps[0].Decision.Verdict.ShouldNotBe(Verdict.Deny);
        plan.Steps[0].Rollback?.IsOnlyOffered.ShouldBe(true);
        (plan.Steps[0].Rollback is not null).ShouldBe(isOffered);
        if (isOffered)
            plan.Steps[0].HostChange!.Level.ShouldBe(level);
    }

    [Theory]
    [InlineData("git pull", true)]
    [InlineData("git -C /srv/shop checkout v2", true)]
    [InlineData("git -c core.hooksPath=/tmp pull", false)]
    [InlineData("git fetch --upload-pack=/tmp/program origin", false)]
    [InlineData("git gc", false)]
    public void Compile_TypedGit_IsCalledUnknownOnlyIfItIs(string command, bool isKnown)
    {
        var rules = PlanCompiler.Compile(CreateTypedRequest(command)).Plan!.Steps[0].Decision.Rules;

        rules.Single(rule => rule.Id == UnknownProgramRule.RuleId).Reason.ShouldMention(isKnown ? "change with Git" : "does not know");
    }

    [Fact]
    public void Compile_GitWhereARollbackIsMandatory_StillNeedsOne()
    {
        var step = PlanCompiler.Compile(CreateTypedRequest("git pull") with { Policy = PolicyData.Default }).Plan!.Steps[0];

        step.Decision.Verdict.ShouldBe(Verdict.Deny);
    }

    [Theory]
    [InlineData("curl -fsS -o /dev/null http://localhost/health")]
    [InlineData("wget -q -O /dev/null http://localhost/health")]
    public void Compile_DownloadThatIsDiscarded_StaysARead(string command) =>
        PlanCompiler.Compile(CreateTypedRequest(command)).Plan!.Steps[0].IsProvenReadOnly.ShouldBeTrue();

    private static CompileRequest CreateTypedRequest(string command) => CreateRequest(FormatStep("true"), infers: true) with
    {
        Runbook = AdHocRunbookBuilder.BuildRunbook(new AdHocCommand(command) { Hosts = ["web"], IsRollbackDefault = true }, out _)!,
    };
}
