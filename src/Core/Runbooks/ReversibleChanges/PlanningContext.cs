using Cavra.Actors.Policy;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.ReversibleChanges;

/// <summary>The state that the kinds of change share while one plan is compiled, including the problems that they find.</summary>
internal sealed class PlanningContext(PlanningRequest request, IReadOnlyDictionary<string, string> inputs)
{
    public PlanningRequest Request { get; } = request;

    public IReadOnlyDictionary<string, string> Inputs { get; } = inputs;

    public StepHostResolver HostResolver { get; } = new(request.Hosts, request.Environment) { SkippedHosts = request.SkippedHosts };

    public StepClusterResolver ClusterResolver { get; } = new(request.KubeClusters, request.Environment);

    public TargetProblems DatabaseProblems { get; } = new(ApiError.DatabaseInvalid, "database");

    /// <summary>Why a step's preview, rollback or guard cannot work, by step number. Policy's own denial takes precedence.</summary>
    public Dictionary<int, RuleHit> Denials { get; } = [];

    /// <summary>Lists why steps cannot use their targets.</summary>
    public IEnumerable<Refusal> ListRefusals() =>
        new[] { HostResolver.Problems.ToRefusal(), ClusterResolver.Problems.ToRefusal() ?? DatabaseProblems.ToRefusal() }.OfType<Refusal>();
}
