using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Presets;

public sealed class FileEditPolicyTests
{
    private const string DropIn = "/etc/systemd/system/app.service.d/override.conf";

    [Theory]
    [InlineData(EditedKind.File, "/etc/app.conf", Reversal.Exact)]
    [InlineData(EditedKind.Unit, DropIn, Reversal.Exact)]
    [InlineData(EditedKind.Crontab, "app", Reversal.Command)]
    [InlineData(EditedKind.File, "/etc/ssh/sshd_config", Reversal.State)]
    [InlineData(EditedKind.File, "/etc/sudoers.d/app", Reversal.Exact)]
    [InlineData(EditedKind.File, "/etc/network/interfaces", Reversal.None)]
    public void Edit_UnderBothPresets_IsOneRequestThatShowsItsLines(EditedKind kind, string path, Reversal reversal)
    {
        var command = CreateEdit(kind, path);
        foreach (var policy in new[] { TeamPlanFixture.Team, PolicyData.Default })
        {
            var plan = TeamPlanFixture.Compile(CreateRequest(command, policy));

            var step = plan.Steps.ShouldHaveSingleItem();
            var approvers = reversal == Reversal.None && ReferenceEquals(policy, PolicyData.Default) ? 2 : 1;
            TeamPlanFixture.DescribeApprovals(plan).ShouldBe($"1 by {approvers} of approver");
            step.Command.Argv.ShouldBe([command.Text]);
            step.Decision.Rules.ShouldNotContain(rule => rule.Id == UnknownProgramRule.RuleId);
            StepEffectAnalyzer.Describe(step, PreviewCoverage.None).Reversal.ShouldBe(reversal);
            plan.Requirements.Capabilities.ShouldContain(StandardWorker.Capability);
        }
    }

    [Theory]
    [InlineData(EditedKind.File, "/etc/pay/a", "programs: ['(write)'], argument_prefixes: [/etc/pay/]")]
    [InlineData(EditedKind.File, "/etc/pay/a", "programs: [tee], argument_prefixes: [/etc/pay/], accounts: [root]")]
    [InlineData(EditedKind.Crontab, "app", "programs: [crontab]")]
    [InlineData(EditedKind.Unit, DropIn, "programs: [systemctl], arguments: [daemon-reload]")]
    public void DenyRule_OnThePathOrProgram_StopsTheEdit(EditedKind kind, string path, string rule)
    {
        var policy = TeamPlanFixture.LoadPolicy($"rules: [{{id: site.frozen, effect: deny, reason: Frozen., {rule}}}]");

        PlanCompiler.Compile(CreateRequest(CreateEdit(kind, path), policy)).Plan!.Steps[0].Decision.Rules[0].Id.ShouldBe("site.frozen");
        TeamPlanFixture.Compile(CreateRequest(CreateEdit(EditedKind.File, "/etc/other"), policy));
    }

    [Theory]
    [InlineData("/etc/nginx/nginx.conf", Verdict.RequireApproval)]
    [InlineData("/etc/profile", Verdict.Deny)]
    public void Edit_InProdCritical_IsLimitedToTheWritablePaths(string path, Verdict verdict)
    {
        var request = CreateRequest(CreateEdit(EditedKind.File, path), PolicyData.Default) with { Profile = EnvironmentProfile.ProdCritical };

        PlanCompiler.Compile(request).Plan!.Steps[0].Decision.Verdict.ShouldBe(verdict);
    }

    [Theory]
    [InlineData("/etc/app.conf", null, Verdict.Allow)]
    [InlineData("/etc/app.conf", "root", Verdict.RequireApproval)]
    [InlineData("./.pgpass", null, Verdict.RequireApproval)]
    public void Open_IsAProvenReadOfThePath(string path, string? user, Verdict verdict)
    {
        var command = new AdHocCommand(new FileEditCommand(FileEditAction.Open, EditedKind.File, path).Format()) { Become = user };

        var step = TeamPlanFixture.Compile(CreateRequest(command, TeamPlanFixture.Team)).Steps[0];

        (step.IsProvenReadOnly, step.Decision.Verdict).ShouldBe((true, verdict));
    }

    private static AdHocCommand CreateEdit(EditedKind kind, string path)
    {
        const string Patch = "@@ -0,0 +1,2 @@\n+<name> {{inputs.a}} {{steps.b.c}} {{ other }}\r\n+rm -rf / \n";
        var edit = new FileEditCommand(FileEditAction.Edit, kind, path) { Version = FileEditCommand.NewVersion, Patch = Patch };
        return FileEditEffects.AddRollback(new(edit.Format()) { Become = "root" }, edit, prefersPatch: false);
    }

    private static CompileRequest CreateRequest(AdHocCommand command, PolicyData policy) =>
        TeamPlanFixture.CreateRequest(["{name: S, command: [df]}"]) with
        {
            Runbook = AdHocRunbookBuilder.BuildRunbook(command with { Hosts = ["web-1"] }, out var refusal).ShouldNotBeNull(refusal?.ToString()),
            Policy = policy,
        };
}
