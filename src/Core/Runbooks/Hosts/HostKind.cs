using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Hosts, which steps reach over SSH. Start here to see how Cavra plans a step on them.</summary>
internal sealed class HostKind : ITargetKind
{
    public string Name => TargetKindNames.Host;

    public ImmutableArray<object> Rules { get; } =
    [
        new HostStepPlanner(), new HostPreviews(), new HostInspectionPlanner(), new HostUndoRules(), new HostUndoRisks(), new HostRollbackInferrer(),
        new HostInterruptionRules(),
    ];

    public static bool IsOnHosts(RunbookStep step) => StepConnectorRegistry.FindByName(step.Connector) is { RequiresHosts: true };

    public bool AppliesTo(RunbookStep step) => IsOnHosts(step);

    public bool AppliesTo(PlannedStep step) => !step.AllHosts.IsEmpty || StepConnectorRegistry.FindForStep(step) is { RequiresHosts: true };

    public PlannedStep Bind(PlannedStep planned, RunbookStep step, PlanningContext context) =>
        context.HostResolver.AddHosts(planned, step, context.Inputs);

    public TargetAccess DescribeAccess(PlannedStep step) => new()
    {
        Locks = step.HostNames.Select(TargetLockNames.ForHost),
        Logins = step.AllHosts.SelectMany(host => host.ConnectionChain).SelectMany(ListLogins),
        Users = step.AllHosts.Select(host => host.User),
        Destinations = step.AllHosts.Select(ToDestination),
        SshHosts = step.AllHosts,
    };

    /// <summary>The input names the hosts by their locks.</summary>
    public TargetFacts? DescribeToPolicy(PlannedStep step) => null;

    public TargetChange? FindChange(PlannedStep step, RecheckScope scope) => HostRechecker.FindChange(step, scope);

    /// <summary>The labels of hosts are recorded with the run, and not in its plan.</summary>
    public RelabeledTarget? FindNewLabels(PlannedStep step, TargetInventory inventory) => null;

    /// <summary>The undo already has the hosts on which the change remains.</summary>
    public RunbookStep AddRollbackTarget(RunbookStep undo, PlannedStep step) => undo;

    public IEnumerable<string> ListCredentialIds(IInventoryTarget target) => HostFieldDefinitions.Schema.ListCredentialIds((InventoryHost)target);

    private static IEnumerable<string> ListLogins(PlannedHost host) =>
        new[] { host.KeyCredential, host.BecomeCredential, host.SudoCredential }.OfType<string>();

    private static Destination ToDestination(PlannedHost host) =>
        new(host.Name, Destination.FindSegment(host), IsIdentified: true) { HasOwnResult = true };
}
