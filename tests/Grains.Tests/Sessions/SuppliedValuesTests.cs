using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>The person who supplied a value cannot approve a command that derives from it.</summary>
public class SuppliedValuesTests
{
    private static readonly AnswerStep Answer = new()
    {
        Actor = Operator,
        StepNumber = 1,
        Answer = "yes",
        Values = ImmutableSortedDictionary<string, string>.Empty.Add("host", "web-2"),
    };

    [Fact]
    public void Value_PassedThroughAnotherStep_CannotBeApprovedByItsSupplier()
    {
        var between = Script(2, "basename {{steps.up.host}}", "steps.up.host") with { Outputs = [new("name", null, null, null)] };
        var play = new SessionPlay(Plan(Manual(Step(1)), between, Script(3, "kill {{steps.s2.name}}", "steps.s2.name")).GatedAt(3));
        play.Ask(Answer);
        play.Ready().Tell(play.Result() with { Outputs = [new("name", "web-2")] });
        var vote = new DecideStep { Actor = Operator, StepNumber = 3, Approved = true };

        var refusal = play.Try(vote).ShouldBeOfType<SessionDecision.Refused>().Refusal;

        (refusal.Code, refusal.Detail).ShouldBe(("self_approval", "step 3 depends on your answer to step 1, so another person must approve it"));
        play.Try(vote with { Approved = false }).ShouldBeOfType<SessionDecision.ForwardVote>();
        play.Try(vote with { Actor = Operator with { Subject = "anna" } }).ShouldBeOfType<SessionDecision.ForwardVote>();
    }

    [Theory]
    [InlineData("steps.up.answer == 'yes'", true)]
    [InlineData("steps.s2.exit_code == 0", true)]
    [InlineData("steps['s2'].state == 'succeeded'", true)]
    [InlineData("steps.exists(s, steps[s].state == 'failed')", true)]
    [InlineData("steps.s3.exit_code == 0", false)]
    public void Condition_ReadsTheAnswerOrAStepThatUsedIt_IsDerived(string when, bool isDerived)
    {
        var plan = Plan(
            Manual(Step(1)), Script(2, "test -d {{steps.up.host}}", "steps.up.host"), Script(3, "uptime"), Step(4) with { Template = new() { When = when } });

        IsDerived(plan).ShouldBe(isDerived);
    }

    [Theory]
    [InlineData("echo {{steps.up.host}} > target", "kill $(cat target)", true)]
    [InlineData("echo {{steps.up.host}} >>'/work/a.txt'", "xargs rm < ./a.txt", true)]
    [InlineData("echo {{steps.up.host}} | tee out/list", "sh out/list", true)]
    [InlineData("echo {{steps.up.host}} > a.conf", "cat *.conf", true)]
    [InlineData("f=name; echo {{steps.up.host}} > $f", "cat name", true)]
    [InlineData("touch {{steps.up.host}}", "kill $(ls)", true)]
    [InlineData("curl -so page {{steps.up.host}}", "sh page", true)]
    [InlineData("echo {{steps.up.host}} > target", "cat other", false)]
    [InlineData("ping {{steps.up.host}} > /dev/null 2>&1", "echo 1 > /dev/null", false)]
    [InlineData("systemctl restart {{steps.up.host}}", "systemctl restart nginx", false)]
    public void File_WrittenWithTheValue_CarriesItToStepsThatNameTheFile(string writer, string reader, bool isDerived) =>
        IsDerived(Plan(Manual(Step(1)), Script(2, writer, "steps.up.host"), Script(3, reader))).ShouldBe(isDerived);

    [Theory]
    [InlineData("echo VALUE > target", "/usr/local/bin/deploy")]
    [InlineData("echo VALUE > Dockerfile", "docker compose up")]
    [InlineData("echo VALUE > target", "./echo")]
    [InlineData("echo VALUE > target", "python3 -m deploy")]
    [InlineData("echo VALUE > target", "a=tar; cat ${a}get")]
    [InlineData("echo VALUE > target", "a=tar; read -r x < ${a}get; kill $x")]
    [InlineData("echo VALUE > target", "kill $(cat [t]arget)")]
    [InlineData("echo VALUE > /srv/app/target", "kill $(grep -rh 1 /srv)")]
    [InlineData("echo VALUE > .curlrc", "curl -fsS https://lb-1/ready")]
    [InlineData("echo 1 > VALUE", "cat target")]
    [InlineData("/usr/local/bin/prepare VALUE", "/usr/local/bin/deploy")]
    [InlineData("/usr/local/bin/prepare VALUE", "kill $(cat pid)")]
    [InlineData("/usr/local/bin/prepare VALUE", "xargs kill < pid")]
    [InlineData("/usr/local/bin/prepare VALUE", "xargs -a pid kill")]
    [InlineData("timeout 5 sh -c 'prepare VALUE'", "test -e flag && reboot")]
    [InlineData("kubectl config use-context VALUE", "kubectl delete pod web")]
    [InlineData("curl -O https://files-1/VALUE", "cat release")]
    public void File_ThatACommandDoesNotName_CarriesTheValue(string writer, string reader) => IsDerived(writer, reader).ShouldBeTrue();

    [Theory]
    [InlineData("/usr/local/bin/prepare VALUE", "systemctl restart nginx; echo done")]
    [InlineData("/usr/local/bin/prepare VALUE", "touch done; rm -f lock")]
    [InlineData("echo VALUE > target", "kubectl rollout restart deployment/web")]
    [InlineData("echo VALUE > target", "ls -la /srv")]
    [InlineData("basename VALUE", "/usr/local/bin/deploy")]
    [InlineData("journalctl -u VALUE | tail -n 5", "/usr/local/bin/deploy")]
    [InlineData("sudo systemctl stop VALUE", "/usr/local/bin/deploy")]
    [InlineData("kubectl -n shop delete pod VALUE", "kubectl apply -f app.yaml")]
    [InlineData("curl -fsS -X PUT https://lb-1/VALUE/drain", "/usr/local/bin/deploy")]
    [InlineData("psql -h VALUE -c 'select pg_promote()'", "/usr/local/bin/deploy")]
    public void Steps_ThatCannotShareAFile_AreIndependent(string writer, string reader) => IsDerived(writer, reader).ShouldBeFalse();

    [Fact]
    public void File_ReadThroughAnEarlierLink_CarriesTheValue() => IsDerived(Plan(
            Manual(Step(1)), Script(2, "ln -s target alias"), Script(3, "echo {{steps.up.host}} > target", "steps.up.host"), Script(4, "cat alias")))
        .ShouldBeTrue();

    [Fact]
    public void Condition_OnTheAnswer_DoesNotPutItIntoFiles()
    {
        var conditional = Script(2, "/usr/local/bin/failover") with { Template = new() { When = "steps.up.answer == 'yes'" } };

        IsDerived(Plan(Manual(Step(1)), conditional, Script(3, "/usr/local/bin/notify"))).ShouldBeFalse();
    }

    [Fact]
    public void File_CopiedAndReadByARollback_StillCarriesTheValue()
    {
        var last = Script(4, "uptime") with { Rollback = new(new() { Argv = ["sh", "copy"] }, 30, []) };

        IsDerived(Plan(Manual(Step(1)), Script(2, "echo {{steps.up.host}} > a", "steps.up.host"), Script(3, "cp a copy"), last)).ShouldBeTrue();
    }

    [Fact]
    public void Answer_FeedsAStepThatThePersonApprovedInAdvance_IsRefused()
    {
        var plan = Plan(Step(1), Manual(Step(2)), Script(3, "echo {{steps.up.host}} > target", "steps.up.host"), Script(4, "kill $(cat target)"));
        var play = new SessionPlay(plan.GatedOver(1, 1, 4)).Ready().Vote(approved: true, by: "anna").Succeed();
        play.It.Approvals[0].State.ShouldBe(ApprovalState.Approved);
        var answer = Answer with { StepNumber = 2 };

        play.Try(answer with { Actor = Operator with { Subject = "anna" } }).ShouldBeOfType<SessionDecision.Refused>().Refusal.Code.ShouldBe("self_approval");
        play.Try(answer).ShouldBeOfType<SessionDecision.Accepted>();
    }

    private static bool IsDerived(string writer, string reader) => IsDerived(Plan(
        Manual(Step(1)), Script(2, writer.Replace("VALUE", "{{steps.up.host}}", StringComparison.Ordinal), "steps.up.host"), Script(3, reader)));

    private static bool IsDerived(SessionPlan plan) =>
        AnswerDependencyAnalyzer.FindDependentStep(plan, new HashSet<int> { 1 }, [plan.Steps.Length]) is not null;

    private static PlannedStep Script(int number, string text, params string[] needs)
    {
        var command = new StepCommand { Argv = [text], Shell = true };
        return Step(number) with
        {
            StepId = $"s{number}",
            Command = command,
            Template = needs.Length == 0 ? null : new() { Command = command, Needs = [.. needs] },
        };
    }
}
