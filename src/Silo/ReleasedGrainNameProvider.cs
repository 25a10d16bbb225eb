using Orleans.Metadata;

namespace Cavra.Actors.Silo;

/// <summary>Publishes each grain in the cluster manifest under the class name that it had when it was released.</summary>
/// <remarks>
/// Orleans identifies the implementations of an interface by grain type and full class name. A member that sees two class names for one grain
/// type, such as a worker that stays up during an upgrade, cannot call the interface. Add an entry before you move or rename a released grain.
/// </remarks>
internal sealed class ReleasedGrainNameProvider : IGrainPropertiesProvider
{
    private static readonly Dictionary<string, string> ClassNames = new(StringComparer.Ordinal)
    {
        ["agentworker"] = "Cavra.Actors.Workers.AgentWorkerGrain",
        ["approvaltask"] = "Cavra.Actors.Approvals.ApprovalTaskGrain",
        ["auditdelivery"] = "Cavra.Actors.Assurance.AuditDeliveryGrain",
        ["auditworker"] = "Cavra.Actors.Assurance.AuditWorkerGrain",
        ["breakglass"] = "Cavra.Actors.BreakGlass.BreakGlassGrain",
        ["dispatch"] = "Cavra.Actors.Dispatch.DispatchGrain",
        ["drillschedule"] = "Cavra.Actors.Assurance.DrillScheduleGrain",
        ["executionsession"] = "Cavra.Actors.Sessions.ExecutionSession",
        ["featureflags"] = "Cavra.Actors.Operations.FeatureFlagsGrain",
        ["handoff"] = "Cavra.Actors.Assurance.HandoffGrain",
        ["hookreceiver"] = "Cavra.Actors.Hooks.HookReceiverGrain",
        ["recovery"] = "Cavra.Actors.Operations.RecoveryGrain",
        ["runbookcatalog"] = "Cavra.Actors.Runbooks.RunbookCatalogGrain",
        ["schedule"] = "Cavra.Actors.Schedules.ScheduleGrain",
        ["source"] = "Cavra.Actors.Sources.SourceFollowerGrain",
        ["targetlocks"] = "Cavra.Actors.Targets.TargetLocksGrain",
        ["workerdirectory"] = "Cavra.Actors.Workers.WorkerDirectoryGrain",
    };

    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        if (ClassNames.TryGetValue(grainType.ToString()!, out var name)) properties[WellKnownGrainTypeProperties.FullTypeName] = name;
    }
}
