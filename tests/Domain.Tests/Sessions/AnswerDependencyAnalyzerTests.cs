using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>The person who supplied a value cannot approve a command that derives from it.</summary>
public class AnswerDependencyAnalyzerTests
{
    private static readonly AnswerStep Answer = new()
    {
        Actor = Operator,
        StepNumber = 1,
        Answer = "yes",
        Values = ImmutableSortedDictionary<string, string>.Empty.Add("host", "web-2"),
    };

    [Fact]
    public void DecideStep_VotersValuePassedThroughAnotherStep_IsRefused()
    {
        var intermediateStep = CreateShellStep(2, "basename {{steps.up.host}}", "steps.up.host") with { Outputs = [new("name", null, null, null)] };
        var scenario = new SessionScenario(Plan(AsManualStep(Step(1)), intermediateStep, CreateShellStep(3, "kill {{steps.s2.name}}", "steps.s2.name")).WithGatesAt(3));
        scenario.ExecuteCommand(Answer);
        scenario.AssignWorker().ReportFrame(scenario.CreateResult() with { Outputs = [new("name", "web-2")] });
        var vote = new DecideStep { Actor = Operator, StepNumber = 3, Approved = true };

        var refusal = scenario.EvaluateCommand(vote).ShouldBeOfType<SessionDecision.Refused>().Refusal;

        refusal.Code.ShouldBe("self_approval");
        refusal.Detail.ShouldMention("step 3 ... step 1 ... another person");
        scenario.EvaluateCommand(vote with { Approved = false }).ShouldBeOfType<SessionDecision.ForwardVote>();
        scenario.EvaluateCommand(vote with { Actor = Operator with { Subject = "anna" } }).ShouldBeOfType<SessionDecision.ForwardVote>();
    }

    [Theory]
    [InlineData("steps.up.answer == 'yes'", true)]
    [InlineData("steps.s2.exit_code == 0", true)]
    [InlineData("steps['s2'].state == 'succeeded'", true)]
    [InlineData("steps.exists(s, steps[s].state == 'failed')", true)]
    [InlineData("steps.s3.exit_code == 0", false)]
    public void FindDependentStep_ConditionReadsDerivedData_IsDependent(string condition, bool isDerived)
    {
        var plan = Plan(
            AsManualStep(Step(1)), CreateShellStep(2, "test -d {{steps.up.host}}", "steps.up.host"), CreateShellStep(3, "uptime"), Step(4) with { Template = new() { When = condition } });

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
    public void FindDependentStep_ValueWrittenToFile_MarksReadersDependent(string writer, string reader, bool isDerived) =>
        IsDerived(Plan(AsManualStep(Step(1)), CreateShellStep(2, writer, "steps.up.host"), CreateShellStep(3, reader))).ShouldBe(isDerived);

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
    public void FindDependentStep_ImplicitFileAccess_IsDependent(string writer, string reader) => IsDerived(writer, reader).ShouldBeTrue();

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
    public void FindDependentStep_NoSharedFilePossible_IsIndependent(string writer, string reader) => IsDerived(writer, reader).ShouldBeFalse();

    [Fact]
    public void FindDependentStep_FileReadThroughSymlink_IsDependent() => IsDerived(Plan(
            AsManualStep(Step(1)), CreateShellStep(2, "ln -s target alias"), CreateShellStep(3, "echo {{steps.up.host}} > target", "steps.up.host"), CreateShellStep(4, "cat alias")))
        .ShouldBeTrue();

    [Fact]
    public void FindDependentStep_AnswerOnlyInEarlierCondition_IsIndependent()
    {
        var conditional = CreateShellStep(2, "/usr/local/bin/failover") with { Template = new() { When = "steps.up.answer == 'yes'" } };

        IsDerived(Plan(AsManualStep(Step(1)), conditional, CreateShellStep(3, "/usr/local/bin/notify"))).ShouldBeFalse();
    }

    [Fact]
    public void FindDependentStep_CopiedFileReadByRollback_IsDependent()
    {
        var last = CreateShellStep(4, "uptime") with { Rollback = new(new() { Argv = ["sh", "copy"] }, 30, []) };

        IsDerived(Plan(AsManualStep(Step(1)), CreateShellStep(2, "echo {{steps.up.host}} > a", "steps.up.host"), CreateShellStep(3, "cp a copy"), last)).ShouldBeTrue();
    }

    [Fact]
    public void AnswerStep_ActorAlreadyApprovedDependentStep_IsRefused()
    {
        var plan = Plan(Step(1), AsManualStep(Step(2)), CreateShellStep(3, "echo {{steps.up.host}} > target", "steps.up.host"), CreateShellStep(4, "kill $(cat target)"));
        var scenario = new SessionScenario(plan.WithSharedGate(1, 1, 4)).AssignWorker().CastVote(approved: true, voter: "anna").SucceedStep();
        scenario.Current.Approvals[0].State.ShouldBe(ApprovalState.Approved);
        var answer = Answer with { StepNumber = 2 };

        scenario.EvaluateCommand(answer with { Actor = Operator with { Subject = "anna" } }).ShouldBeOfType<SessionDecision.Refused>().Refusal.Code.ShouldBe("self_approval");
        scenario.EvaluateCommand(answer).ShouldBeOfType<SessionDecision.Accepted>();
    }

    private static bool IsDerived(string writer, string reader) => IsDerived(Plan(
        AsManualStep(Step(1)), CreateShellStep(2, writer.Replace("VALUE", "{{steps.up.host}}", StringComparison.Ordinal), "steps.up.host"), CreateShellStep(3, reader)));

    private static bool IsDerived(SessionPlan plan) =>
        AnswerDependencyAnalyzer.FindDependentStep(plan, new HashSet<int> { 1 }, [plan.Steps.Length]) is not null;

    private static PlannedStep CreateShellStep(int number, string text, params string[] needs)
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
