using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Undo;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Deploys during a maintenance on two hosts, of which only the first reports a reason to keep its changes.</summary>
public class KeptChangesTests
{
    private static readonly string[] Commands =
        ["touch /srv/maintenance", "cd /srv && docker compose up -d", "rm /srv/maintenance", "touch /etc/proxy.conf", "systemctl reload proxy"];

    [Theory]
    [InlineData(KeepReason.NewImage, 2, "web-2", "2:web-1 1:web-1")]
    [InlineData(KeepReason.Started, 2, "web-2", "2:web-1 1:web-1")]
    [InlineData(KeepReason.NewImage, 3, "web-1", "2:web-1 1:web-1")]
    [InlineData(KeepReason.NewImage, 5, "web-1", "3:web-1 2:web-1 1:web-1")]
    [InlineData(KeepReason.NewImage, 4, "web-2", "4:web-1 3:web-1 2:web-1 1:web-1")]
    [InlineData(KeepReason.Started, 3, "web-1", "")]
    public void CommandFails_RollbackLeavesOnlyTheKeptChanges_WhichCanBeUndone(KeepReason reason, int failedStep, string failedHost, string left)
    {
        string[] steps = [.. Commands.Select(command => $"{{hosts: [web-1, web-2], command: '{command}', rollback: auto}}")];
        var scenario = new CompiledRun(steps, "preset: team", EnvironmentProfile.ProdStandard).Scenario;

        while (scenario.State is not (SessionState.Failed or SessionState.Paused or SessionState.Completed))
        {
            if (scenario.State == SessionState.WaitingForApproval)
                scenario.CastVote(approved: true);
            if (scenario.Current.Run is null)
                scenario.AssignWorker();
            var key = scenario.Current.Run!.Key;
            Finish(scenario, key.Step == failedStep && !key.IsRollback ? failedHost : null, key.Step == 2 ? reason : null);
        }

        scenario.State.ShouldBe(SessionState.Failed);
        var changes = new UndoableChangeFinder([]).ListChanges(scenario.ReplayHistory());
        string.Join(' ', changes.Select(change => $"{change.Step.Number}:{string.Join(',', change.Hosts)}")).ShouldBe(left);
    }

    [Theory]
    [InlineData("rollback: auto", true)]
    [InlineData("rollback: {command: [docker, compose, down]}", false)]
    public void ContainerStillStarting_PausesInsteadOfRollingBack(string rollback, bool canRecheck)
    {
        string[] steps = [$"{{hosts: [web-1], command: '{Commands[1]}', {rollback}}}"];
        var scenario = new CompiledRun(steps, "preset: team", EnvironmentProfile.ProdStandard).Scenario;
        while (scenario.Current.Run is null)
        {
            if (scenario.State == SessionState.WaitingForApproval)
                scenario.CastVote(approved: true);
            else
                scenario.AssignWorker();
        }

        var health = new HostHealth { HasFailedCheck = canRecheck, KeepReason = KeepReason.Starting };
        scenario.ReportFrame(scenario.CreateStepStarted());
        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, 1) with
        {
            Hosts = [new() { Host = "web-1", State = StepState.Failed, Outcome = StepOutcome.Failed, Health = health }],
        });

        scenario.State.ShouldBe(SessionState.Paused);
        HealthRules.NeedsDecision(scenario.Current, 1).ShouldBe(canRecheck);
    }

    private static void Finish(SessionScenario scenario, string? failedHost, KeepReason? reason)
    {
        var key = scenario.Current.Run!.Key;
        var names = StepHostFold.SelectHostsForCommand(scenario.Current, scenario.Current.Plan.Steps[key.Step - 1], key.IsRollback);
        var hosts = names.Select(name => new HostProgress
        {
            Host = name,
            State = name == failedHost ? StepState.Failed : StepState.Succeeded,
            Outcome = name == failedHost ? StepOutcome.Failed : StepOutcome.Succeeded,
            Health = name == "web-1" ? new() { KeepReason = reason } : null,
        });
        scenario.ReportFrame(scenario.CreateStepStarted());
        var result = failedHost is null ? scenario.CreateResult() : scenario.CreateResult(StepOutcome.Failed, 1);
        scenario.ReportFrame(result with { Hosts = [.. hosts] });
    }
}
