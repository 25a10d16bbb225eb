using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Hosts.Connections;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

public sealed class HostConnectionDemandTests
{
    private static readonly HostConnectionDemand Demand = new([
        CreateStep(1, "once", "twice", "playbook", "omitted"),
        CreateStep(2, "undone") with { Rollback = new RollbackAction(new StepCommand { Argv = ["undo"] }, 10, []) },
        CreateStep(3, "twice", "undone") with { Rollback = new RollbackAction(new StepCommand { Argv = ["undo"] }, 10, []) },
        CreateStep(4, "playbook") with { Connector = "ansible" },
        CreateStep(5, "omitted") with { Omitted = "its condition is false" },
    ]);

    [Theory]
    [InlineData("once", 1, false, false)]
    [InlineData("twice", 1, false, true)]
    [InlineData("playbook", 1, false, false)]
    [InlineData("omitted", 1, false, false)]
    [InlineData("twice", 3, false, true)]
    [InlineData("twice", 3, true, false)]
    [InlineData("undone", 3, true, true)]
    [InlineData("undone", 2, true, false)]
    public void IsNeededAfter_StepOrRollback_IsTrueOnlyIfAnotherSshCommandMayFollow(string host, int step, bool isRollback, bool expected) =>
        Demand.IsNeededAfter(host, step, isRollback).ShouldBe(expected);

    private static PlannedStep CreateStep(int number, params string[] names)
    {
        var hosts = names.Select(name => new PlannedHost { Name = name, Address = name, User = "deploy", KeyCredential = "cred-key", HostKeys = [] });
        return HostStepFactory.CreateSshStep([.. hosts], ["true"], "/unused", []).Planned! with { Number = number };
    }
}
