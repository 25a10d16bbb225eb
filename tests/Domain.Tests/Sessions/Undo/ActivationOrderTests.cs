using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Undo;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Tests.Sessions.Undo;

/// <summary>Each job is a list of names from <see cref="Steps"/>.</summary>
public class ActivationOrderTests
{
    private static readonly Dictionary<string, string> Steps = new()
    {
        ["edit"] = "command: sed -i s/a/b/ /etc/app.conf, hosts: web-1, rollback: auto",
        ["edit-2"] = "command: sed -i s/b/c/ /etc/app.conf, hosts: web-2, rollback: auto",
        ["edit-both"] = "command: sed -i s/a/b/ /etc/app.conf, hosts: [web-1, web-2], rollback: auto",
        ["edit-restart"] = "command: sed -i s/b/c/ /etc/app.conf && systemctl restart app, shell: true, hosts: web-1, rollback: auto",
        ["checkout"] = "command: git checkout new, hosts: web-1, rollback: {command: git checkout old}",
        ["build"] = "command: /opt/build, hosts: web-1, rollback: {command: /opt/build}",
        ["deploy"] = "command: /opt/deploy, hosts: web-1, rollback: {command: /opt/deploy}",
        ["reload"] = "command: nginx -s reload, hosts: web-1, rollback: {command: systemctl restart nginx}",
        ["update"] = "command: supervisorctl update, hosts: web-1",
        ["migrate"] = "command: /opt/migrate, hosts: web-1",
        ["restart"] = "command: systemctl restart app, hosts: web-1, rollback: auto",
        ["stop"] = "command: systemctl stop app, hosts: web-1, rollback: auto",
        ["start"] = "command: systemctl start app, hosts: web-1, rollback: auto",
        ["drain"] = "command: /opt/drain, hosts: web-3, rollback: {command: /opt/enable}",
        ["enable"] = "command: /opt/enable, hosts: web-3, rollback: {command: /opt/drain}",
        ["close"] = "command: /opt/close, hosts: web-1, rollback: {command: /opt/open}",
        ["open"] = "command: /opt/open, hosts: web-1, rollback: {command: /opt/close}",
    };

    [Theory]
    [InlineData("edit deploy", "edit deploy")]
    [InlineData("checkout reload", "checkout reload")]
    [InlineData("edit build checkout deploy", "checkout edit build deploy")]
    [InlineData("edit build restart", "edit build restart")]
    [InlineData("edit restart deploy", "restart edit deploy")]
    [InlineData("edit deploy edit-restart", "edit-restart edit deploy")]
    [InlineData("edit drain deploy enable", "enable edit deploy drain")]
    [InlineData("close edit deploy open", "open edit deploy close")]
    [InlineData("stop edit build start", "start edit build stop")]
    [InlineData("edit-both edit-2 deploy", "edit-2 edit-both deploy")]
    [InlineData("edit-2 build deploy", "deploy build edit-2")]
    public void RollbackAndUndo_RestoreFiles_BeforeTheCommandsThatApplyThem(string job, string expected)
    {
        var run = Complete(job);

        FormatNames(RollbackStepSelector.SelectAllSteps(run).Select(number => run.Plan.Steps[number - 1])).ShouldBe(expected);
        FormatNames(UndoOrder.Sort(ListReversible(run)).Select(change => change.Step)).ShouldBe(expected);
    }

    [Theory]
    [InlineData("edit update", "edit update", "")]
    [InlineData("edit update edit update", "edit edit update", "")]
    [InlineData("edit deploy migrate update", "edit deploy update", "migrate")]
    [InlineData("update edit", "edit", "")]
    [InlineData("edit-2 update", "edit-2", "")]
    public void UndoOfFiles_RepeatsLaterReloads_AndNamesOtherCommands(string job, string expected, string named)
    {
        var run = Complete(job);

        var outline = new UndoOutline(ListReversible(run).FindAll(change => !change.IsWritten), [run], leftOut: []);

        FormatNames(outline.BuildParts(hasUnappliedRestore: false).SelectMany(part => part.Steps)).ShouldBe(expected);
        FormatNames(outline.SelectLaterChanges(ListChanges(run)).Select(change => change.Step)).ShouldBe(named);
    }

    [Theory]
    [InlineData("edit-2 restart", false, true)]
    [InlineData("checkout restart", false, false)]
    [InlineData("restart", true, false)]
    public void Restart_CanBeSkipped_OnlyIfNothingElseIsRestoredOnItsHost(string job, bool hasUnappliedRestore, bool expected)
    {
        var run = Complete(job);

        var parts = new UndoOutline(ListReversible(run), [run], leftOut: []).BuildParts(hasUnappliedRestore);

        parts.Any(part => part.Undo.IsSelfContained).ShouldBe(expected);
    }

    [Theory]
    [InlineData("edit-2 reload", 1)]
    [InlineData("edit reload", 0)]
    public void WrittenRestart_IsNeedless_OnlyWithoutRestoredFiles(string job, int expected) =>
        NeedlessRestartRules.ListWritten(ListReversible(Complete(job))).Count.ShouldBe(expected);

    [Theory]
    [InlineData("edit-2 migrate edit restart", "edit-2")]
    [InlineData("edit migrate restart", "edit restart")]
    [InlineData("stop migrate start edit", "stop start")]
    [InlineData("migrate edit update", "")]
    public void Barrier_WithholdsEarlierChanges_AndWhatCompletesThem(string job, string expected)
    {
        var run = Complete(job);

        var withheld = UndoBarrier.Find(ListReversible(run), ListChanges(run).Except(ListReversible(run)))?.Withheld ?? [];

        FormatNames(withheld.Select(change => change.Step).OrderBy(step => step.Number)).ShouldBe(expected);
    }

    private static Session Complete(string job)
    {
        var run = new CompiledRun([.. job.Split().Select((name, index) => $"{{name: {name} {index}, {Steps[name]}}}")]);
        foreach (var _ in job.Split())
        {
            if (run.Scenario.State == SessionState.WaitingForApproval)
                run.Scenario.CastVote(approved: true);
            run.Succeed();
        }

        return run.Scenario.Current;
    }

    private static List<RunChange> ListChanges(Session run) => new UndoableChangeFinder([]).ListChanges(run);

    private static List<RunChange> ListReversible(Session run) => ListChanges(run).FindAll(change => change.Step.Rollback is not null);

    private static string FormatNames(IEnumerable<PlannedStep> steps) => string.Join(' ', steps.Select(step => step.Name.Split()[0]));
}
