using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>Rules for steps that reach a cluster through the worker's proxy. Each returns false for any other step.</summary>
internal static class KubeStepRules
{
    /// <summary>Returns whether the worker can restrict any command of the step to reading.</summary>
    public static bool CanEnforceReads(PlannedStep step) => step.Cluster is not null;

    /// <summary>Returns whether the worker needs the requester's name, to act as that person.</summary>
    public static bool NeedsRequester(PlannedStep step) => step.Cluster is not null;

    /// <summary>Returns whether a team can have access to only a part of the step's target, which is a namespace.</summary>
    public static bool HasPartialAccess(PlannedStep step) => step.Cluster is not null;

    /// <summary>Returns whether one approver is enough only if the step's inspection finds a spare replica of what it deletes.</summary>
    public static bool NeedsSpareReplica(PlannedStep step) => step.Cluster?.DeletesReplica == true;

    /// <summary>Returns whether one approver is enough only if the step's inspection finds that the pods which it deletes have ended.</summary>
    public static bool NeedsEndedPods(PlannedStep step) => step.Cluster?.DeletesPods == true;

    /// <summary>Returns whether the step changes nothing, but reads what no read-only access includes.</summary>
    public static bool ReadsSecrets(PlannedStep step) => step.Cluster?.ReadsSecrets == true;

    /// <summary>Returns whether the step's events name every object that it changes.</summary>
    public static bool RecordsChangedObjects(PlannedStep step) => step.Cluster is not null;

    /// <summary>Returns the lock on the step's whole cluster if the step has it only because its command names no namespace.</summary>
    public static string? FindClusterLock(PlannedStep step) =>
        step is { Cluster.WriteNamespaces.IsEmpty: true, LockedTargets.IsDefault: true }
            ? TargetLockNames.ForCluster(step.Cluster).FirstOrDefault(step.Targets.Contains)
            : null;
}
